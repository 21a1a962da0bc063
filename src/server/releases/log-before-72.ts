/** Log lines as Redis 7.0 writes them: nodes have no names in parentheses, and many notices are warnings. */

export interface LoggedLine {
  readonly level: 'debug' | 'verbose' | 'notice' | 'warning';
  readonly text: string;
}

/** Matches a node id followed by its name in parentheses. */
const NAMED_NODE = /\b([0-9a-f]{40}) \([^()]*\)/g;

/** The beginnings of lines that are warnings in 7.0 and notices since 7.2. */
const WARNINGS: readonly string[] = [
  'AOF was enabled',
  'AOF write error looks solved',
  'Append Only File loaded by DEBUG',
  'Cluster state changed',
  'Connection with master lost',
  'Connection with replica',
  'DB reloaded by DEBUG',
  'Diskless rdb transfer, done reading',
  'Failover request received',
  'Master replication ID changed',
  'Setting secondary replication ID',
  'Address updated for node',
  'All master replication stream processed',
  'Configuration change detected.',
  'Currently unable to failover',
  'Discarding UPDATE message about myself',
  'Failover auth granted',
  'Failover election won',
  'Forced failover user request accepted',
  'I have keys for ',
  "I'm a sub-replica!",
  'IP address for this node updated',
  'Manual failover requested by replica',
  'Manual failover user request accepted',
  'Migrating to orphaned master',
  'New configEpoch set to',
  'Received replication offset for paused master',
  'Replica rank updated',
  'Skipping unknown cluster config variable',
  'Start of election delayed',
  'Starting a failover election',
  'Taking over the master',
  'configEpoch set to',
  'configEpoch updated after importing',
];

/** Lines that 7.0 does not have. */
const LATER: readonly string[] = ['Needed quorum'];

/** Converts a log line to its form in 7.0; null if 7.0 does not log it. */
export function asLoggedBefore72({ level, text }: LoggedLine): LoggedLine | null {
  const begins = (beginning: string): boolean => text.startsWith(beginning);
  if (LATER.some(begins)) return null;
  const isWarning = level === 'notice' && WARNINGS.some(begins);
  const plain = text
    .replace(NAMED_NODE, '$1')
    .replace(/^(Clear FAIL state for node \w+:)(?=\w)/, '$1 ')
    .replace('ACK from replica to enable', 'ACK from slave to enable');
  return { level: isWarning ? 'warning' : level, text: plain };
}
