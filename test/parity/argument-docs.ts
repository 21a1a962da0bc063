/** The arguments of a command in COMMAND DOCS. */
import type { TypedReply } from './typed-reply.js';

/** Removes the summaries that a few arguments have in Valkey. */
export function withoutArgumentSummaries(reply: TypedReply): TypedReply {
  if (!Array.isArray(reply.value)) return reply;
  const items = reply.value as readonly TypedReply[];
  const isSummary = (item: TypedReply | undefined): boolean => item?.value === 'summary';
  const kept = items.filter((item, index) => !isSummary(item) && !isSummary(items[index - 1]));
  return { ...reply, value: kept.map(withoutArgumentSummaries) } as TypedReply;
}
