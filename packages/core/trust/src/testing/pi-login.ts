import type { PiLogin } from "@pi-controller/schema";

/** The password has characters that are special to shells, YAML and ASCII. */
export const PI_LOGIN: PiLogin = { piUser: "ann", piPassword: `grüne Wiese '$1"` };
/** Its hashes by Raspberry Pi Imager's own code: yescrypt for current systems, and sha256crypt for older ones and from Imager 1. */
export const IMAGER_YESCRYPT_HASH =
  "$y$jB5$MhaAiYHMFdr9ApqAGtqBk/$4lcsy05GQ3FmfJj98fKmTcLZOJLY9lmAosYAh94Jt4D";
export const IMAGER_HASH = "$5$Xk2.9aQz/L$Wqr4l/oa2ucem3U5/tzsI2JwV73F4i9SNguU/KyYEg4";
/** The hash of Raspberry Pi OS's former default password. */
export const RASPBERRY_HASH = "$5$Xk2.9aQz/L$jSEX/dLLR0M./1reoR6NEhsF58c64pK7D6Ek7CLJ7z0";
