/** The advice that findings print. The diagnosis rule that picks a text has checked that it applies. */
export const REMEDIES = {
  idempotence:
    'Make the write idempotent: give the operation an id, and check and record it in the same script as the write.',
  jobId: 'Give the job a jobId: BullMQ and Bull ignore a second job with the same id.',
  messageId: 'Give each message an id, and let subscribers ignore ids that they have seen.',
  ownToken:
    'A retry can find the effect of its own first attempt. Write a unique token, and after a refusal check whether the stored token is yours.',
  alreadyDone:
    'A retry can find the effect of its own first attempt. Do not take "nothing changed" for a failure, or record who made the change in the same script.',
  keepUntilProcessed:
    'Keep an item in Redis until it is processed: LMOVE it to a processing list, and check that list before taking the next one.',
  readThenRemove:
    'Keep the data in Redis until it is processed: read it first and remove it afterwards, or let one script move it to a key that the retry reads.',
  keepOldValue:
    'The retry returns the new value, and the old one is gone. Let one script store the old value under an id of the operation, and return that to a retry.',
  retryAborted:
    'EXEC returns nil and runs nothing if a watched key has changed or expired. Check for that, and start again from WATCH.',
  removeLater:
    'A pipeline is sent again as a whole, and then the data is gone. Await the read, and remove what it has returned only after you have processed it.',
  checkProcessing:
    'The item is in the list that it was moved to. Check that list before taking the next one.',
  readBeforeDelete:
    'The item was deleted with the key that held it. Read what that key holds, and delete it only after the items are processed.',
  readPending:
    "The entries are still pending. Also read the consumer's pending entries (XREADGROUP with id 0), or claim them with XAUTOCLAIM.",
  acknowledge:
    'With NOACK, the group never delivers an entry again. Read without NOACK, send XACK after the work, and also read the pending entries (XREADGROUP with id 0).',
  acknowledgeLast:
    'An item that was acknowledged or removed cannot be recovered. Do that only after the work, and after a restart begin with the items that were taken but not finished.',
  watchAgain:
    'WATCH ends with its connection. Start again from WATCH after a reconnect or redirect, or compare and write in one script.',
  configureDatabase:
    'SELECT ends with its connection. Name the database in the URL or the options of the client (db in ioredis, database in node-redis), so that it is selected after every reconnect.',
  watchAlone:
    'Any EXEC ends every WATCH of its connection. Give each transaction a connection of its own, or compare and write in one script.',
  useStream:
    'Pub/Sub drops messages while a subscriber reconnects. Use a stream, or reload the state after resubscribing.',
  readFromLastId:
    'Each XREAD with $ skips the entries that are already in the stream. Begin with a fixed id, and then pass the id of the last entry that you have read.',
  emptyCache: 'Invalidations are not sent again. Empty the client-side cache whenever its connection closes.',
  wait: 'Replication is asynchronous. Follow the write with WAIT on the same connection and repeat it if that fails, or keep the source of truth elsewhere.',
  waitForAll:
    'The old primary accepts writes until a Sentinel reconfigures it. Follow the write with WAIT for all replicas on the same connection, and repeat it or fail if fewer answer. failoverDetector (ioredis) and min-replicas-to-write only shorten that time.',
  readFromMaster:
    'Read from the master when you need your own write, or check a version and fall back to the master.',
  leaveOldPrimary:
    'The old primary answers until a Sentinel reconfigures it. Reconnect on +switch-master (with ioredis: failoverDetector), and check a version where a stale value does harm.',
  atomicUpdate:
    'Make the read and the write that depends on it atomic: use a single command, a script, or WATCH with MULTI.',
  fillAfterDelete:
    'A value from before the deletion can be stored after it, and WATCH does not notice the deletion of a missing key. Let the writer store the new value or a version, and fill the key only if it has none (SET NX).',
  lastWriteWins:
    'The write that arrives last wins. Store a version with the value and compare it in a script, or let one task wait for the other.',
  fixOrder:
    'The outcome depends on which command runs first. Put steps that must not be separated into one transaction or script, or let one task wait for the other.',
  listenFirst:
    'Other tasks can run before the code that follows an await. Start listening before you check the state, or let one task wait for the other.',
  checkLease:
    'A key can expire between any two commands. Check that you still hold a lease in the same script as the write or the release.',
  noticeLoss:
    'A lease can end while its holder still works. Treat a renewal that finds the key gone or taken as the loss of the lease, and let the guarded resource refuse a former holder.',
  renewTtl:
    'A write creates an expired key again, without a TTL. Set the TTL in the same transaction or script as every write.',
  expectExpiry:
    'A key can expire between any two commands. Handle the missing key, or check and use it in one script.',
  handleMissing:
    'This step is already atomic, but its key can be gone before it begins. Handle the missing key, or give the key a longer TTL.',
  outlastRepeats:
    'The key remembers the first call only until its TTL ends. Make the TTL longer than any delay of a repeat, or keep the record without a TTL. If it is long enough, accept this finding.',
  rebuild:
    'A node can return empty. Create what is missing again when it is not found, or keep the source of truth elsewhere.',
  createGroup:
    'Consumer groups are lost with the data. On NOGROUP, create the group again (XGROUP CREATE with MKSTREAM).',
  oneStep:
    'The process can die between any two commands. Send writes that belong together in one transaction or script.',
  joinWrites: (first: string, missing: string) =>
    `${missing} never ran after ${first} did, so send both in one script or MULTI.`,
  workFirst:
    'The process can die between a write and the work that follows it. Record the work as pending, mark it as done afterwards, and make it safe to repeat.',
  readApart:
    'A pipeline is sent again as a whole, so its read can see its own write. Await the read before you write, or write a unique token and recognize it.',
  checkPcall:
    'The node is at its maxmemory, so the write did not run. redis.pcall() returns that error to the script: check its result, or use redis.call(), and handle the error.',
  pipelineTransaction:
    'A transaction ends with its connection. Send MULTI, the commands and EXEC as one pipeline, or use a script.',
  loadFunctions:
    'A node that loses its data loses its functions too. On "Function not found", send FUNCTION LOAD and call again.',
  sendScript:
    'The script cache is per node and can be emptied at any time. On NOSCRIPT, send the script with EVAL.',
  sendScriptInMulti:
    'The script cache is per node and can be emptied at any time. EXEC returns NOSCRIPT as one of its replies and still runs the other commands, so inside MULTI send the script with EVAL.',
  declareKeys:
    'Pass every key of the script in KEYS. During a migration the node then answers TRYAGAIN before the script begins, instead of ending it midway.',
  retryRefused:
    'This error is temporary and the command did not run. Retry it with backoff, through a cluster client that follows redirects.',
  retryLater: 'This error is temporary and the command did not run. Retry it with backoff.',
  retryTransaction: 'None of the transaction ran. Retry all of it on the current master.',
  minReplicas: 'min-replicas-to-write refused the command, so it did not run. Retry it with backoff.',
  outOfMemory:
    'The node is at its maxmemory, so the write did not run. Handle the error, and do not go on as if it had.',
  unknownNode:
    'A redirect can name a node that the client does not know yet. Connect to it, and reload the slot map.',
  askSentinels:
    'The connection leads to a former primary. Give the client the Sentinels instead of the address of a node, and retry.',
  formerMaster: (code: string) =>
    `The connection leads to a former master. Reconnect and retry on ${code} (with ioredis: reconnectOnError).`,
  awaitAllTasks:
    'This may be a race with a task that went on meanwhile. To find out, let all tasks end before you assert. If the finding stays:',
  retryUnanswered:
    'After a connection error a command may or may not have run. Check every result, also inside a pipeline, make the operation idempotent, and retry it with the same id.',
  keepUntilAnswered:
    'A connection that is accepted can close before it serves anything. Keep each command until it has a reply or its error is handled. If the client resends on its own, this is its bug; try a newer release of it.',
  waitAgain:
    'A blocking command or a subscription ends with its connection. Catch the error, and send it again after each reconnect.',
  commandTimeout: 'Set a command timeout and retry, and check that every wait can end after a lost command.',
  catchErrors: "Await or catch every command, and add an 'error' listener to every client.",
  resetParser:
    'A reply can end anywhere. The client must reset its parser when it reconnects; try a newer release of it.',
  catchTimeout:
    'After a timeout a command may still run, and its reply may still arrive. Catch the error, make the operation idempotent, and retry it with the same id.',
  expectLateWrite:
    'A write that has timed out, or that nobody awaits, can still run when the client reconnects. Treat its outcome as unknown, and check or undo it, as by releasing a lock that it may have taken.',
  retryLonger:
    'The retries of the client ran out before Redis was back. Retry for longer, with backoff, or handle the error.',
  reconnectForever:
    'Reconnect without a limit: always return a delay from retryStrategy (ioredis) or reconnectStrategy (node-redis), and subscribe again. If it has no limit, the client has a bug; try a newer release of it.',
  everySentinel:
    'Give the client the address of every Sentinel, and let it try them without a limit (with ioredis: sentinelRetryStrategy). If it has both, the client has a bug; try a newer release of it.',
  socketTimeout:
    'Close a connection that stays silent: set socketTimeout (ioredis; for a cluster in redisOptions), or replace the client after a timeout (node-redis). A command timeout alone leaves it in use. See node_modules/redis-test-cluster/docs/clients.md#options-that-recover',
  followSentinels:
    'Leave a primary that the Sentinels have replaced (with ioredis: failoverDetector), and close a connection that stays silent (socketTimeout).',
  pingSubscriber:
    'A subscriber cannot tell silence from a dead connection. Repeat its SUBSCRIBE every few seconds, and reconnect if no reply comes (socketTimeout).',
  sentinelTimeout:
    'Give up on a Sentinel that stays silent, and ask the next one: with ioredis, set sentinelCommandTimeout.',
  slowRecovery:
    'Nothing else went wrong. If that time is acceptable, raise runTimeout or use virtualTime: true.',
  releaseClock:
    'Virtual time cannot skip ahead while code is busy or waits for real I/O. Let every retry loop sleep between its attempts. If the work itself takes this long, raise runTimeout.',
  maybeSlow: 'If the code only recovers slowly, raise runTimeout, or use virtualTime or fake timers.',
} as const;
