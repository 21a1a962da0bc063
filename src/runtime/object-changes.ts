/** The catalogue's second part, for docs/replaced.md: what is changed on single objects. Their classes stay as they are, so the registry has no part in it. */

interface ObjectChange {
  readonly object: string;
  /** Separated by spaces. */
  readonly properties: string;
  readonly purpose: string;
}

export const OBJECT_CHANGES: readonly ObjectChange[] = [
  {
    object: '`process.moduleLoadList`, until `node:crypto`, `node:http` and `node:tls` have been loaded',
    properties: '__proto__',
    purpose:
      'The package replaces the functions of these modules when your code loads them, so that code without them starts sooner.',
  },
  {
    object: "The timer of a test's timeout, once the test skips time with `advance()` under `run`",
    properties: '_idleTimeout _onTimeout',
    purpose: 'The skipped time does not count against the timeout.',
  },
  {
    object: 'An in-memory socket: a `net.Socket` that is connected to a node without TCP',
    properties:
      '_read _write _writev _final _destroy resetAndDestroy setKeepAlive ref unref pending bytesRead _bytesDispatched _pendingData _getsockname _getpeername _peername _handle connecting',
    purpose: 'The object behaves like a TCP socket, although it has no socket of the operating system.',
  },
  {
    object: 'An in-memory socket that has sent only part of a write',
    properties: '_onTimeout',
    purpose: 'The socket skips one `timeout` event while the write is unfinished, as a real socket does.',
  },
  {
    object: 'An in-memory socket with keep-alive switched on while it connects',
    properties: 'Symbol(kSetKeepAliveInitialDelay)',
    purpose: 'A keep-alive delay of 0 becomes 60 s, as it does on a real socket.',
  },
  {
    object: 'A socket that waits for the nodes to start or for a hostname lookup',
    properties: 'write end resetAndDestroy emit connecting _pendingData autoSelectFamilyAttemptedAddresses',
    purpose:
      'The socket buffers writes until it connects, and has the events and fields of a connecting socket.',
  },
  {
    object: 'A socket whose traffic the package watches in virtual time, such as one to a database',
    properties: '_writeGeneric push emit Symbol(kBufferCb)',
    purpose:
      'The package reads the traffic to learn whether the clock must wait for a reply. One received chunk may be split into several `data` events.',
  },
  {
    object:
      'The socket of a client that is still open under the plugin or wrapper when the runner has finished',
    properties: 'write end',
    purpose: 'The socket keeps the process alive only from a write until its reply.',
  },
  {
    object: 'A TLS socket around a redirected socket',
    properties: '_emitTLSError connecting',
    purpose: 'The TLS socket connects or fails when the redirected socket does.',
  },
  {
    object: 'A redirected socket that a TLS socket wraps',
    properties: 'emit allowHalfOpen _readableState _writableState',
    purpose:
      'Received data and the end of the stream go only to the TLS socket, which also closes the redirected socket.',
  },
  {
    object: 'An in-memory socket with the option `onread`',
    properties: 'emit',
    purpose: 'Received data goes only to the callback of `onread`.',
  },
  {
    object: 'The internal handle of a TLS socket that wraps an in-memory socket',
    properties: 'getpeername getsockname setKeepAlive ref unref',
    purpose: 'These calls are forwarded to the in-memory socket.',
  },
  {
    object: 'The socket of a TLS client whose node has no TLS',
    properties: 'encrypted authorized getPeerCertificate getProtocol',
    purpose: 'The unencrypted socket looks like a TLS socket to the client.',
  },
  {
    object: 'A server or another `EventEmitter` of your application',
    properties: 'emit',
    purpose: 'The event listeners run in virtual time.',
  },
  {
    object: 'A child process with an IPC channel, in virtual time',
    properties: 'send',
    purpose: 'A message does not overtake the date, or the Redis commands that were sent before it.',
  },
  {
    object: 'The stdout and stderr of a child process, in virtual time',
    properties: 'push',
    purpose: "The test's date catches up with the child's before its output arrives.",
  },
  {
    object: "Jest's runner class under the wrapper, and its Runtime class for one call",
    properties: 'runTests requireModule',
    purpose: 'Each test file gets its nodes, and the package finds out whether there is a global setup.',
  },
  {
    object: 'The Date class of a test file in Jest 30',
    properties: "Symbol.for('$$jest-protect-from-deletion')",
    purpose: 'Jest does not delete the methods of Date after the file. The mark is never removed.',
  },
  {
    object: "vitest's list of fixtures and its collector, for single calls before a test with `'rollback'`",
    properties: 'get on',
    purpose: 'Scoped fixtures are set up before the `beforeEach` hooks.',
  },
  {
    object: "vitest's runner and its class",
    properties: 'runTask onBeforeTryTask onBeforeRunSuite onAfterRunTask onAfterRunSuite',
    purpose: 'A call belongs to its test, and cleanups run even if vitest fails to format an error.',
  },
  {
    object: 'A timer',
    properties: '_idleStart _idleTimeout _onTimeout',
    purpose:
      'The timer fires when its delay has passed on the virtual clock. Between two tests, the retry timers of ioredis and node-redis fire early.',
  },
  {
    object: 'A histogram of `monitorEventLoopDelay()`',
    properties: 'enable disable reset count min max mean stddev percentile percentiles',
    purpose:
      'The histogram records skipped time as samples of an idle event loop. Properties such as `countBigInt` include those samples too. The other samples are in real time, so a busy loop in virtual time can show as longer than `Date.now()` says.',
  },
  {
    object: 'A histogram of `createHistogram()`',
    properties: 'recordDelta reset',
    purpose: '`recordDelta()` measures durations on the virtual clock.',
  },
  {
    object:
      'The module `node:fs`, while this package loads its code, starts a child process or reads a file of the project',
    properties:
      'readFileSync openSync readSync closeSync existsSync statSync realpathSync mkdtempSync rmSync',
    purpose:
      'If a test has stubbed these functions, the package uses the originals and then restores the stubs.',
  },
  {
    object:
      'The native binding of `node:fs`, while this package loads its code, starts a child process or exchanges data with another process',
    properties: '_mockedBinding',
    purpose:
      'If a test uses mock-fs, the package switches to the real file system and then restores the mock.',
  },
  {
    object: 'The global object and `process`, while the nodes of a further test file start',
    properties: 'setTimeout Date performance Intl hrtime nextTick',
    purpose:
      'If an earlier test file has left fake timers on, the nodes start with the real timers, and the fake ones are then restored.',
  },
  {
    object: '`Reflect`, or the global object under `--frozen-intrinsics`',
    properties: 'Symbol(redis-test-cluster.*)',
    purpose: 'These properties are not enumerable, and hold the state that all copies of this package share.',
  },
  {
    object: 'A performance entry',
    properties: 'startTime duration',
    purpose: 'The start time and the duration come from the virtual clock.',
  },
  {
    object: 'An HTTP response',
    properties: '_header',
    purpose: 'The `Date` header shows virtual time.',
  },
];
