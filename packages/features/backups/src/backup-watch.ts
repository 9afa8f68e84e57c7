import type { Documents } from "@pi-controller/document";
import {
  backgroundService,
  type Clock,
  type Service,
  SingleTimer,
  Subscriptions,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import { clusterBackupsCollection } from "./clusters/records.ts";
import { deletionsCollection } from "./deleted-backups.ts";
import type { BackupNodes } from "./ports.ts";
import { backupsCollection } from "./records.ts";

/** Changes within this time share one notification. */
const GATHER_MS = 500;

export interface BackupWatchComponents {
  readonly documents: Pick<Documents, "mesh" | "node">;
  readonly nodes: Pick<BackupNodes, "all">;
  /** Its changes include those of `nodes`. */
  readonly trust: Pick<Trust, "observe">;
  readonly clock: Clock;
  /** Until this resolves, an outdated schedule could delete backups that should be kept. */
  readonly caughtUp: Promise<void>;
  /** Called soon after any node has created, adopted or deleted a backup, or has left the mesh. */
  readonly onChange: () => void;
}

/** Watches all nodes' backups, so that copying and deleting need not wait for the next periodic check. */
export function backupWatch(components: BackupWatchComponents): Service {
  const { caughtUp, clock, documents, nodes, onChange, trust } = components;
  const followed = new Map<NodeId, Subscriptions>();
  const news = new SingleTimer(clock, () => void caughtUp.then(onChange));
  const notify = () => news.ensure(GATHER_MS);
  const follow = (members: ReadonlySet<NodeId>) => {
    for (const node of members) {
      if (followed.has(node)) continue;
      const document = documents.node(node);
      const subscriptions = new Subscriptions();
      subscriptions.add(
        document.collection(backupsCollection).observe(notify),
        document.collection(clusterBackupsCollection).observe(notify),
      );
      followed.set(node, subscriptions);
      // The node may have made backups before we subscribed.
      notify();
    }
    for (const [node, subscriptions] of followed) {
      if (members.has(node)) continue;
      subscriptions.end();
      followed.delete(node);
      // Its backups are unlisted until another node has adopted them.
      notify();
    }
  };
  const followAll = () => follow(new Set(nodes.all()));
  const followNone = () => {
    for (const subscriptions of followed.values()) subscriptions.end();
    followed.clear();
  };
  return backgroundService("backup watch", (subscriptions) => {
    subscriptions.add(documents.mesh.collection(deletionsCollection).observe(notify), news, followNone);
    followAll();
    subscriptions.add(trust.observe(followAll));
  });
}
