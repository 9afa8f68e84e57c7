import type { ComponentLogger, Logger } from "@libp2p/interface";

const log: Logger = Object.assign(() => undefined, {
  error: () => undefined,
  trace: () => undefined,
  enabled: false,
  newScope: () => log,
});

/** Keeps libp2p quiet: it logs every failed dial and malformed packet as an error. Our adapters log what matters in one sentence. */
export const silentLibp2pLogger: ComponentLogger = { forComponent: () => log };
