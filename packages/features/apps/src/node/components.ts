import type { AppBackups } from "../backup/app-backups.ts";
import type { AppsComponents } from "../components.ts";
import type { Transfers } from "../transfer/transfers.ts";
import type { LocalApps } from "./local-apps.ts";
import type { Resolver } from "./resolver.ts";
import type { Tasks } from "./tasks.ts";

/** What all parts of an app's node share. */
export interface NodeComponents extends AppsComponents {
  readonly apps: LocalApps;
  readonly tasks: Tasks;
  readonly resolver: Resolver;
  readonly transfers: Transfers;
  readonly backups: AppBackups;
}
