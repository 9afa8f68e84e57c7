export { attemptAll, attemptEach } from "./attempt-each.ts";
export { type BackoffOptions, backoffMs, pollPauseMs } from "./backoff.ts";
export { retainedBackups } from "./backup-retention.ts";
export { BoundedCache } from "./bounded-cache.ts";
export {
  abortable,
  type Clock,
  repeat,
  sleep,
  sleepUntilWoken,
  systemClock,
  type Timer,
  unlessLate,
} from "./clock.ts";
export { Emitter, type Unsubscribe } from "./emitter.ts";
export { errorCode, errorMessage, toError } from "./errors.ts";
export { syncFile, syncPath } from "./file-sync.ts";
export { ifThere, makeDirectory, readAt } from "./files.ts";
export {
  MAX_TYPED_FILE_BYTES,
  readLimitedFile,
  readLimitedFileSync,
  readUpTo,
  withinLimit,
} from "./limited-read.ts";
export { type Logger, LogLimiter, limitedLogger, silentLogger } from "./logger.ts";
export {
  containerAddresses,
  dockerAddresses,
  hasUsableAddress,
  isLoopback,
  lastingInterfaces,
  networksOverlap,
  normalIp,
  plainAddress,
  senderOf,
  transientAddresses,
  tunnelAddresses,
  urlHost,
} from "./network-addresses.ts";
export type { NodeClock, NodeClockStatus, TimeBasis } from "./node-clock.ts";
export { Pacer } from "./pacer.ts";
export { type KeyCipher, plainKeys, writePrivateFile } from "./private-file.ts";
export { jitter, pick, type Random, randomInteger, seededRandom, shuffle, systemRandom } from "./random.ts";
export { RateLimiter, type RateLimiterOptions } from "./rate-limiter.ts";
export { RecentMap } from "./recent-map.ts";
export { Reconciler, type ReconcilerComponents } from "./reconciler.ts";
export { rendezvousOrder } from "./rendezvous.ts";
export { SerialQueue } from "./serial-queue.ts";
export { type Service, startAll, stopAll } from "./service.ts";
export { SharedWrite } from "./shared-write.ts";
export { backgroundService, SingleTimer, Subscriptions } from "./subscriptions.ts";
export { didYouMean } from "./suggest.ts";
export {
  instantOf,
  isTimeZone,
  localTimeZone,
  timeZoneOrUtc,
  utcOffsetMs,
  wallClockText,
  zonedTimeText,
} from "./time-zone.ts";
export { trustedAuthorities } from "./trusted-authorities.ts";
export { decodeTextFile, decodeTyped, typedValue, withoutQuotes } from "./typed-text.ts";
export { ulidFactory, ulidTimeMs } from "./ulid.ts";
export { decodePage, encodePage, type UnsyncedPage, unsyncedPageFile } from "./unsynced-page.ts";
