// Environment variables that set how long a peer waits before it declares a silent node dead.

/**
 * Peers that tests start inherit this, except in `test/timed`, so that a busy machine causes no false deaths. A killed process is
 * still noticed at once, because its port refuses connections.
 */
export const PATIENT_DETECTOR = { PI_CONTROLLER_TOLERATED_STALL_SECONDS: "30" } as const;

/** The product's default, for tests that wait until a stopped or disconnected node is declared dead. */
export const DEFAULT_DETECTOR = { PI_CONTROLLER_TOLERATED_STALL_SECONDS: "2" } as const;
