import type { AppsContext } from "./context.ts";
import type { AppsPorts } from "./ports.ts";
import type { AppRegistry } from "./registry/app-registry.ts";
import type { AppsClient } from "./root/index.ts";
import type { Transfers } from "./transfer/transfers.ts";

export interface AppsOptions {
  readonly transferPort: number;
  /** For the transfers' Unix socket. */
  readonly runtimeDirectory?: string | undefined;
  /** Replaces the listener on that port, for tests on the virtual clock. */
  readonly transfers?: Transfers;
}

/** What the lazily loaded parts pick from. */
export interface AppsComponents extends AppsContext {
  readonly ports: AppsPorts;
  readonly registry: AppRegistry;
  readonly root: AppsClient;
}
