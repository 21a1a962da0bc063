/** The catalogue's second part, for docs/replaced.md: what is changed on single objects. Their classes stay as they are, so the registry has no part in it. */

interface ObjectChange {
  readonly object: string;
  /** Separated by spaces. */
  readonly properties: string;
  readonly purpose: string;
}

export const OBJECT_CHANGES: readonly ObjectChange[] = [
  {
    object: 'A socket that is connected in memory',
    properties:
      '_read _write _writev _final _destroy resetAndDestroy setKeepAlive ref unref pending bytesRead _bytesDispatched _pendingData _getsockname _getpeername _peername _handle connecting',
    purpose: 'It works without a socket of the operating system.',
  },
  {
    object: 'Such a socket after a partial write',
    properties: '_onTimeout',
    purpose: 'It skips one idle timeout, as a real socket does.',
  },
  {
    object: 'Such a socket with keep-alive switched on while it connects',
    properties: 'Symbol(kSetKeepAliveInitialDelay)',
    purpose: 'A delay of 0 becomes the 60 s that libuv would set.',
  },
  {
    object: 'A socket that waits for the nodes or for a lookup',
    properties: 'write end resetAndDestroy emit connecting _pendingData autoSelectFamilyAttemptedAddresses',
    purpose:
      'Its writes are kept until it connects, and its events and fields are those of a connecting socket.',
  },
  {
    object: 'A socket whose traffic virtual time follows, such as one to a database',
    properties: '_writeGeneric push emit Symbol(kBufferCb)',
    purpose: 'Its bytes show whether a reply is owed, and data may be emitted in pieces.',
  },
  {
    object: 'A TLS socket around a redirected socket',
    properties: '_emitTLSError connecting',
    purpose: 'It connects and fails together with the socket below it.',
  },
  {
    object: 'The socket below such a TLS socket',
    properties: 'emit allowHalfOpen _readableState _writableState',
    purpose: 'Its data and its end reach only TLS, which also closes it.',
  },
  {
    object: 'A socket in memory with the option `onread`',
    properties: 'emit',
    purpose: 'Its data reaches only that callback.',
  },
  {
    object: 'The handle below a TLS socket in memory',
    properties: 'getpeername getsockname setKeepAlive ref unref',
    purpose: 'These calls reach the socket in memory.',
  },
  {
    object: 'The socket of a TLS client whose node has no TLS',
    properties: 'encrypted authorized getPeerCertificate getProtocol',
    purpose: 'The client takes it for a TLS socket.',
  },
  {
    object: 'A server or another emitter of the application',
    properties: 'emit',
    purpose: 'Its listeners run in virtual time.',
  },
  {
    object: 'A timer',
    properties: '_idleStart _idleTimeout _onTimeout',
    purpose: 'It fires by the virtual clock.',
  },
  {
    object: 'A histogram of `monitorEventLoopDelay()`',
    properties: 'enable disable reset count min max mean stddev percentile percentiles',
    purpose: 'Skipped time counts as idle samples, also in the BigInt forms of these figures.',
  },
  {
    object: 'A histogram of `createHistogram()`',
    properties: 'recordDelta reset',
    purpose: 'Its durations are those of the virtual clock.',
  },
  {
    object:
      'The module `node:fs`, while this package loads its code, starts a child process or reads a file of the project',
    properties:
      'readFileSync openSync readSync closeSync existsSync statSync realpathSync mkdtempSync rmSync',
    purpose: "A test's stub is set aside, and then put back.",
  },
  {
    object:
      'The binding below `node:fs`, while this package starts a child process or exchanges data with another process',
    properties: '_mockedBinding',
    purpose: 'The file system of mock-fs is set aside, and then put back.',
  },
  {
    object: 'The global object and `process`, while the setup entry starts for a further test file',
    properties: 'setTimeout Date performance Intl hrtime nextTick',
    purpose: 'Fake timers that an earlier file has left on are set aside, and then put back.',
  },
  {
    object: '`Reflect`, or the global object under `--frozen-intrinsics`',
    properties: 'Symbol(redis-test-cluster.*)',
    purpose: 'These properties are not enumerable, and hold the state that all copies of this package share.',
  },
  {
    object: 'A performance entry',
    properties: 'startTime duration',
    purpose: 'Its times are those of the virtual clock.',
  },
  {
    object: 'An HTTP response',
    properties: '_header',
    purpose: 'Its Date header is that of the virtual clock.',
  },
];
