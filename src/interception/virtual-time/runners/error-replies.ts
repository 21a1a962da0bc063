/** Recognises an error reply of Redis in the message of a failed test. */

const CODES =
  'ASK BUSY BUSYGROUP BUSYKEY CLUSTERDOWN CROSSSLOT ERR EXECABORT INVALIDOBJ IOERR LOADING MASTERDOWN MISCONF MOVED NOAUTH NOGROUP NOMASTERLINK NOPERM NOPROTO NOREPLICAS NOSCRIPT NOTBUSY OOM READONLY REDIRECT TRYAGAIN UNBLOCKED UNKILLABLE WRONGPASS WRONGTYPE';
const ERROR_REPLY = new RegExp(`^(?:.*: )?(?:${CODES.replaceAll(' ', '|')}) `);

/** Whether the first line is an error reply, alone or behind a prefix such as ioredis's "Last error: ". */
export function looksLikeErrorReply(message: string): boolean {
  return ERROR_REPLY.test(message);
}
