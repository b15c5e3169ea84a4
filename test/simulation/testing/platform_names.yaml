# What each export of a built-in module, and each global, does for a simulated actor.
#
# simulated: it uses virtual time or the seed, or it has members that do
# awaited:   virtual time waits for its real work
# reported:  it causes a warning if it starts real work
# real:      the seed does not control it, and docs/reference/simulation.md says so
# inert:     it has no clock, randomness or asynchronous work of its own

assert:
  inert: >
    Assert AssertionError CallTracker deepEqual deepStrictEqual doesNotMatch doesNotReject
    doesNotThrow equal fail ifError match notDeepEqual notDeepStrictEqual notEqual notStrictEqual
    ok partialDeepStrictEqual rejects strict strictEqual throws

async_hooks:
  inert: >
    AsyncLocalStorage AsyncResource asyncWrapProviders createHook executionAsyncId
    executionAsyncResource triggerAsyncId

buffer:
  inert: >
    Blob Buffer File SlowBuffer atob btoa constants isAscii isLatin1 isUtf8 resolveObjectURL
    transcode utf8Write

child_process:
  reported: >
    ChildProcess exec execFile execFileSync execSync fork spawn spawnSync

cluster:
  reported: >
    Worker fork
  inert: >
    disconnect settings setupMaster setupPrimary workers

console:
  real: >
    time timeEnd timeLog
  inert: >
    Console assert clear context count countReset createTask debug dir dirxml error group
    groupCollapsed groupEnd info log profile profileEnd table timeStamp trace warn

crypto:
  simulated: >
    getRandomValues randomBytes randomFill randomFillSync randomInt randomUUID randomUUIDv7
    webcrypto
  awaited: >
    argon2 checkPrime decapsulate diffieHellman encapsulate hkdf pbkdf2 scrypt sign subtle verify
  reported: >
    generateKey generateKeyPair generateKeyPairSync generateKeySync generatePrime generatePrimeSync
  real: >
    DiffieHellman DiffieHellmanGroup Sign createDiffieHellman createDiffieHellmanGroup createECDH
    createSign getDiffieHellman prng pseudoRandomBytes publicEncrypt rng
  inert: >
    Certificate Cipheriv Decipheriv Hash Hmac KeyObject Verify X509Certificate argon2Sync
    checkPrimeSync constants createCipheriv createDecipheriv createHash createHmac createMac
    createPrivateKey createPublicKey createSecretKey createVerify fips getCipherInfo getCiphers
    getCurves getFips getHashes getMacs hash hkdfSync parsePKCS12 pbkdf2Sync privateDecrypt
    privateEncrypt publicDecrypt scryptSync secureHeapUsed setEngine setFips timingSafeEqual

dgram:
  reported: >
    Socket createSocket

diagnostics_channel:
  inert: >
    BoundedChannel Channel boundedChannel channel hasSubscribers subscribe tracingChannel
    unsubscribe

dns:
  reported: >
    Resolver lookup lookupService promises resolve resolve4 resolve6 resolveAny resolveCaa
    resolveCname resolveMx resolveNaptr resolveNs resolvePtr resolveSoa resolveSrv resolveTlsa
    resolveTxt reverse
  inert: >
    getDefaultResultOrder getServers setDefaultResultOrder setServers

dns/promises:
  reported: >
    Resolver lookup lookupService resolve resolve4 resolve6 resolveAny resolveCaa resolveCname
    resolveMx resolveNaptr resolveNs resolvePtr resolveSoa resolveSrv resolveTlsa resolveTxt
    reverse
  inert: >
    getDefaultResultOrder getServers setDefaultResultOrder setServers

domain:
  inert: >
    Domain create createDomain

events:
  inert: >
    EventEmitter EventEmitterAsyncResource addAbortListener captureRejections defaultMaxListeners
    getEventListeners getMaxListeners init listenerCount on once setMaxListeners

fs:
  awaited: >
    access appendFile chmod chown copyFile cp lchown link lstat lutimes mkdir mkdtemp promises
    readFile readdir readlink realpath rename rm rmdir stat statfs symlink truncate unlink utimes
    writeFile
  reported: >
    Dir ReadStream Utf8Stream WriteStream accessSync appendFileSync chmodSync chownSync close
    closeSync copyFileSync cpSync createReadStream createWriteStream exists existsSync fchmod
    fchmodSync fchown fchownSync fdatasync fdatasyncSync fstat fstatSync fsync fsyncSync ftruncate
    ftruncateSync futimes futimesSync glob globSync lchownSync linkSync lstatSync lutimesSync
    mkdirSync mkdtempDisposableSync mkdtempSync mkstemp mkstempSync open openAsBlob openAsBlobSync
    openSync opendir opendirSync read readFilePromise readFileSync readSync readdirSync
    readlinkPromise readlinkSync readv readvPromise readvSync realpathSync renameSync rmSync
    rmdirSync statSync statfsSync symlinkSync truncateSync unlinkSync unwatchFile utimesSync watch
    watchFile watchPromise write writeFileSync writeSync writev writevSync
  real: >
    FileReadStream FileWriteStream SyncWriteStream
  inert: >
    BigIntStats Dirent Stats constants convertFileInfoToBigIntStats convertFileInfoToStats

fs/promises:
  awaited: >
    access appendFile chmod chown copyFile cp lchmod lchown link lstat lutimes mkdir mkdtemp
    mkdtempDisposable mkstemp open readFile readdir readlink realpath rename rm rmdir stat statfs
    symlink truncate unlink utimes writeFile
  reported: >
    glob opendir watch
  inert: >
    constants

http:
  reported: >
    Agent ClientRequest Server ServerImpl WebSocket createServer get globalAgent request
  inert: >
    CloseEvent IncomingMessage MessageEvent OutgoingMessage ServerResponse isValidHeaderName
    isValidHeaderValue maxHeaderSize setGlobalProxyFromEnv setMaxIdleHTTPParsers validateHeaderName
    validateHeaderValue websocketMask websocketUnmask

http2:
  reported: >
    connect createSecureServer createServer performServerHandshake
  inert: >
    ClientHttp2Session Http2ServerRequest Http2ServerResponse Http2Session Http2Stream
    ServerHttp2Session addAbortListener constants getDefaultSettings getPackedSettings
    getUnpackedSettings

https:
  reported: >
    Agent Server createServer get globalAgent request

inspector:
  real: >
    DOMStorage Network NetworkResources Session close console open url waitForDebugger

inspector/promises:
  real: >
    DOMStorage Network NetworkResources Session close console open url waitForDebugger

module:
  simulated: >
    createRequire
  reported: >
    registerHooks
  real: >
    register
  inert: >
    Module SourceMap builtinModules constants enableCompileCache findPackageJSON findSourceMap
    flushCompileCache getCompileCacheDir getSourceMapsSupport globalPaths isBuiltin runMain
    setSourceMapsSupport stripTypeScriptTypes syncBuiltinESMExports wrap wrapper

net:
  reported: >
    BoundSocket Server Socket Stream connect createConnection createServer
  inert: >
    BlockList SocketAddress getDefaultAutoSelectFamily getDefaultAutoSelectFamilyAttemptTimeout
    isIP isIPv4 isIPv6 setDefaultAutoSelectFamily setDefaultAutoSelectFamilyAttemptTimeout

os:
  real: >
    cpus freemem loadavg uptime
  inert: >
    arch availableParallelism constants endianness getPriority homedir hostname machine
    networkInterfaces platform release setPriority tmpdir totalmem type userInfo version

path:
  inert: >
    basename dirname extname format isAbsolute join matchesGlob normalize parse posix relative
    resolve toNamespacedPath win32

perf_hooks:
  simulated: >
    performance
  real: >
    PerformanceMark PerformanceObserver createHistogram createSlidingWindowHistogram
    eventLoopUtilization monitorEventLoopDelay timerify
  inert: >
    Performance PerformanceEntry PerformanceMeasure PerformanceObserverEntryList
    PerformanceResourceTiming constants importHistogram

process:
  simulated: >
    exit hrtime uptime
  real: >
    abort availableMemory binding cpuUsage dlopen execve finalization getActiveResourcesInfo kill
    memoryUsage openStdin pid ppid reallyExit report resourceUsage stdin threadCpuUsage
  inert: >
    addUncaughtExceptionCaptureCallback allowedNodeEnvironmentFlags arch argv argv0 chdir config
    constrainedMemory cwd debugPort domain emit emitWarning env execArgv execPath exitCode features
    getBuiltinModule getegid geteuid getgid getgroups getuid hasUncaughtExceptionCaptureCallback
    initgroups loadEnvFile moduleLoadList nextTick platform ref release setSourceMapsEnabled
    setUncaughtExceptionCaptureCallback setegid seteuid setgid setgroups setuid sourceMapsEnabled
    stderr stdout title umask unref versions

querystring:
  inert: >
    decode encode escape parse stringify unescape unescapeBuffer

readline:
  inert: >
    Interface clearLine clearScreenDown createInterface cursorTo emitKeypressEvents moveCursor
    promises

readline/promises:
  inert: >
    Interface Readline createInterface

repl:
  real: >
    REPLServer start
  inert: >
    Recoverable builtinModules isValidSyntax writer

stream:
  inert: >
    Duplex PassThrough Readable Stream Transform Writable addAbortSignal compose destroy duplexPair
    finished getDefaultHighWaterMark isDestroyed isDisturbed isErrored isReadable isWritable
    pipeline promises setDefaultHighWaterMark

stream/consumers:
  inert: >
    arrayBuffer blob buffer bytes json text

stream/promises:
  inert: >
    finished pipeline

stream/web:
  reported: >
    CompressionStream DecompressionStream
  inert: >
    ByteLengthQueuingStrategy CountQueuingStrategy ReadableByteStreamController ReadableStream
    ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableStreamDefaultController
    ReadableStreamDefaultReader ReadableStreamTee TextDecoderStream TextEncoderStream
    TransformStream TransformStreamDefaultController WritableStream WritableStreamDefaultController
    WritableStreamDefaultWriter

string_decoder:
  inert: >
    StringDecoder

timers:
  simulated: >
    clearImmediate clearInterval clearTimeout promises setImmediate setInterval setTimeout

timers/promises:
  simulated: >
    scheduler setImmediate setInterval setTimeout

tls:
  reported: >
    Server TLSSocket connect createServer
  inert: >
    CryptoStream SecureContext SecurePair checkServerIdentity convertALPNProtocols
    createSecureContext createSecurePair getCACertificates getCertificateCompressionAlgorithms
    getCiphers rootCertificates setDefaultCACertificates

trace_events:
  inert: >
    createTracing getEnabledCategories

tty:
  real: >
    ReadStream
  inert: >
    WriteStream isatty

url:
  inert: >
    URLPattern URLSearchParams Url domainToASCII domainToUnicode fileURLToPath fileURLToPathBuffer
    format parse pathToFileURL resolve resolveObject urlToHttpOptions

util:
  simulated: >
    debounce throttle
  real: >
    log queryObjects
  inert: >
    MIMEParams MIMEType TextDecoder TextEncoder aborted callbackify convertProcessSignalToExitCode
    debug debuglog deprecate diff format formatWithOptions getCallSites getSystemErrorMap
    getSystemErrorMessage getSystemErrorName inherits inspect isArray isDeepStrictEqual
    isPartialDeepStrictEqual markPromiseAsHandled parseArgs parseEnv promisify setTraceSigInt
    stripVTControlCharacters styleText toUSVString transferableAbortController
    transferableAbortSignal types

util/types:
  inert: >
    isAnyArrayBuffer isArgumentsObject isArrayBuffer isArrayBufferView isAsyncFunction
    isBigInt64Array isBigIntObject isBigUint64Array isBooleanObject isBoxedPrimitive isCryptoKey
    isDataView isDate isExternal isFloat16Array isFloat32Array isFloat64Array isGeneratorFunction
    isGeneratorObject isInt16Array isInt32Array isInt8Array isKeyObject isMap isMapIterator
    isModuleNamespaceObject isNativeError isNumberObject isPromise isProxy isRegExp isSet
    isSetIterator isSharedArrayBuffer isStringObject isSymbolObject isTypedArray isUint16Array
    isUint32Array isUint8Array isUint8ClampedArray isWeakMap isWeakSet

v8:
  real: >
    GCProfiler getCppHeapStatistics getHeapCodeStatistics getHeapSnapshot getHeapSpaceStatistics
    getHeapStatistics queryObjects startCpuProfile startHeapProfile writeHeapSnapshot
  inert: >
    DefaultDeserializer DefaultSerializer Deserializer Serializer cachedDataVersionTag deserialize
    isStringOneByteRepresentation promiseHooks serialize setFlagsFromString
    setHeapProfileNearHeapLimit setHeapSnapshotNearHeapLimit startupSnapshot stopCoverage
    takeCoverage

vm:
  real: >
    Script createContext createScript measureMemory runInContext runInNewContext
  inert: >
    Module SourceTextModule SyntheticModule compileFunction constants isContext runInThisContext

wasi:

worker_threads:
  simulated: >
    BroadcastChannel locks receiveMessageOnPort
  reported: >
    MessageChannel MessagePort Worker
  real: >
    postMessageToThread
  inert: >
    getEnvironmentData isMarkedAsUntransferable markAsUncloneable markAsUntransferable
    moveMessagePortToContext resourceLimits setEnvironmentData

zlib:
  awaited: >
    brotliCompress brotliDecompress deflate deflateRaw gunzip gzip inflate inflateRaw unzip
    zstdCompress zstdDecompress
  reported: >
    BrotliCompress BrotliDecompress Deflate DeflateRaw Gunzip Gzip Inflate InflateRaw Unzip
    ZipBuffer ZipEntry ZipFile ZstdCompress ZstdDecompress createBrotliCompress
    createBrotliDecompress createDeflate createDeflateRaw createGunzip createGzip createInflate
    createInflateRaw createUnzip createZipArchive createZstdCompress createZstdDecompress zipFiles
  inert: >
    brotliCompressSync brotliDecompressSync codes constants crc32 crc32c createZipArchiveSync
    deflateRawSync deflateSync getMaxZipContentSize gunzipSync gzipSync inflateRawSync inflateSync
    setMaxZipContentSize unzipSync zstdCompressSync zstdDecompressSync

ffi:
  real: >
    DynamicLibrary dlopen dlsym getCurrentEventLoop
  inert: >
    dlclose exportArrayBuffer exportArrayBufferView exportBuffer exportString getFloat32 getFloat64
    getInt16 getInt32 getInt64 getInt8 getRawPointer getUint16 getUint32 getUint64 getUint8
    setFloat32 setFloat64 setInt16 setInt32 setInt64 setInt8 setUint16 setUint32 setUint64 setUint8
    toArrayBuffer toBuffer toString types

sea:
  inert: >
    getAsset getAssetAsBlob getAssetKeys getRawAsset isSea

sqlite:
  awaited: >
    backup
  real: >
    Database DatabaseSync Session Statement StatementSync
  inert: >
    constants

globalThis:
  simulated: >
    AbortSignal Atomics BroadcastChannel Date Intl Lock LockManager Math Temporal clearImmediate
    clearInterval clearTimeout crypto navigator performance process setImmediate setInterval
    setTimeout
  awaited: >
    Deno SubtleCrypto WebAssembly
  reported: >
    CompressionStream DecompressionStream EventSource FileReader MessageChannel MessagePort
    WebSocket Worker fetch
  real: >
    Cache CacheStorage CloseEvent CustomEvent ErrorEvent Event File FinalizationRegistry GPUAdapter
    GPUAdapterInfo GPUBindGroup GPUBindGroupLayout GPUBuffer GPUBufferUsage GPUCanvasContext
    GPUColorWrite GPUCommandBuffer GPUCommandEncoder GPUCompilationInfo GPUCompilationMessage
    GPUComputePassEncoder GPUComputePipeline GPUDevice GPUDeviceLostInfo GPUError GPUInternalError
    GPUMapMode GPUOutOfMemoryError GPUPipelineError GPUPipelineLayout GPUQuerySet GPUQueue
    GPURenderBundle GPURenderBundleEncoder GPURenderPassEncoder GPURenderPipeline GPUSampler
    GPUShaderModule GPUShaderStage GPUSupportedFeatures GPUSupportedLimits GPUTexture
    GPUTextureUsage GPUTextureView GPUUncapturedErrorEvent GPUValidationError MessageEvent
    OffscreenCanvas PerformanceMark PerformanceObserver ProgressEvent PromiseRejectionEvent WeakRef
    alert caches close confirm createImageBitmap localStorage prompt sessionStorage
  inert: >
    AbortController AggregateError Array ArrayBuffer AsyncDisposableStack BigInt BigInt64Array
    BigUint64Array Blob Boolean Buffer ByteLengthQueuingStrategy CountQueuingStrategy Crypto
    CryptoKey DOMException DOMMatrix DOMMatrixReadOnly DOMPoint DOMPointReadOnly DOMQuad DOMRect
    DOMRectReadOnly DataView DisposableStack Error EvalError EventTarget Float16Array Float32Array
    Float64Array FormData Function Headers ImageBitmap ImageBitmapRenderingContext ImageData
    Int16Array Int32Array Int8Array Iterator Location Map Navigator NavigatorUAData Number Object
    Performance PerformanceEntry PerformanceMeasure PerformanceObserverEntryList
    PerformanceResourceTiming Promise Proxy QuotaExceededError RangeError
    ReadableByteStreamController ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest
    ReadableStreamDefaultController ReadableStreamDefaultReader ReferenceError Reflect RegExp
    Request Response Set SharedArrayBuffer Storage String SuppressedError Symbol SyntaxError
    TextDecoder TextDecoderStream TextEncoder TextEncoderStream TransformStream
    TransformStreamDefaultController TypeError URIError URLPattern URLSearchParams Uint16Array
    Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakSet Window WritableStream
    WritableStreamDefaultController WritableStreamDefaultWriter atob btoa closed console decodeURI
    decodeURIComponent encodeURI encodeURIComponent escape eval global globalThis isFinite isNaN
    nodeBootstrap onbeforeunload onerror onload onunhandledrejection onunload parseFloat parseInt
    queueMicrotask reportError self structuredClone unescape

AbortSignal:
  simulated: >
    timeout
  inert: >
    abort any

Atomics:
  simulated: >
    notify waitAsync
  real: >
    wait
  inert: >
    add and compareExchange exchange isLockFree load or pause store sub xor

Math:
  simulated: >
    random
  inert: >
    abs acos acosh asin asinh atan atan2 atanh cbrt ceil clz32 cos cosh exp expm1 f16round floor
    fround hypot imul log log10 log1p log2 max min pow round sign sin sinh sqrt sumPrecise tan tanh
    trunc

WebAssembly:
  awaited: >
    compile instantiate
  real: >
    compileStreaming instantiateStreaming
  inert: >
    CompileError Exception Global Instance JSTag LinkError Memory Module RuntimeError SuspendError
    Suspending Table Tag promising validate

Temporal.Now:
  simulated: >
    instant plainDateISO plainDateTimeISO plainTimeISO zonedDateTimeISO
  inert: >
    timeZoneId

navigator:
  simulated: >
    locks
  real: >
    gpu
  inert: >
    hardwareConcurrency language languages platform userAgent userAgentData

performance:
  simulated: >
    mark measure now timeOrigin
  real: >
    eventLoopUtilization nodeTiming timerify toJSON
  inert: >
    clearMarks clearMeasures clearResourceTimings getEntries getEntriesByName getEntriesByType
    markResourceTiming onresourcetimingbufferfull setResourceTimingBufferSize

Deno:
  simulated: >
    exit
  awaited: >
    Command FsFile chmod chown copyFile create link lstat makeTempDir makeTempFile mkdir open
    readDir readFile readLink readTextFile realPath remove rename spawnAndWait stat symlink
    truncate utime writeFile writeTextFile
  reported: >
    chmodSync chownSync connect connectTls copyFileSync createSync linkSync listen listenTls
    lstatSync makeTempDirSync makeTempFileSync mkdirSync openSync readDirSync readFileSync
    readLinkSync readTextFileSync realPathSync removeSync renameSync resolveDns run serve spawn
    spawnAndWaitSync startTls statSync symlinkSync truncateSync utimeSync watchFs writeFileSync
    writeTextFileSync
  real: >
    UnsafeCallback UnsafeFnPointer UnsafePointer UnsafePointerView addSignalListener cpuUsage
    dlopen kill loadavg memoryUsage osUptime permissions pid ppid serveHttp stderr stdin stdout
    systemMemoryInfo upgradeWebSocket
  inert: >
    ChildProcess HttpClient PermissionStatus Permissions Process SeekMode args bench build chdir
    consoleSize createHttpClient cwd env errors execPath exitCode gid hostname inspect isatty
    jupyter lint mainModule networkInterfaces noColor osRelease refTimer removeSignalListener
    telemetry test uid umask unrefTimer version
