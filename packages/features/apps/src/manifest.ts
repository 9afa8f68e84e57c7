import {
  adminOnly,
  defineManifest,
  eventText,
  integerSetting,
  meshEvent,
  readableByAll,
} from "@pi-controller/schema";
import * as z from "zod";

const { bad, good, info, warning } = eventText;

const app = { app: z.string() };
const failure = { ...app, reason: z.string() };
const sealed = { whenFull: "refuse", isSealed: true } as const;

export const manifest = defineManifest({
  name: "apps",
  // Creating an app is root on its node. Files and logs often contain passwords, so they have a resource of their own.
  resources: { apps: readableByAll, "app-contents": adminOnly },
  events: {
    "apps.app.deployed": meshEvent({ ...app, revision: z.int() }, ({ app, revision }) =>
      good(`deployed revision ${revision} of app ${app}`),
    ),
    "apps.app.rolled-back": meshEvent(failure, ({ app, reason }) => bad(`rolled back app ${app}: ${reason}`)),
    "apps.app.unhealthy": meshEvent(failure, ({ app, reason }) =>
      bad(`reports that app ${app} is unhealthy: ${reason}`),
    ),
    "apps.app.recovered": meshEvent(app, ({ app }) => good(`reports that app ${app} is healthy again`)),
    "apps.app.moved": meshEvent(app, ({ app }) => good(`took over app ${app} with its data`)),
    "apps.app.restored": meshEvent(app, ({ app }) => good(`restored app ${app} from a backup`)),
    "apps.app.fenced": meshEvent(app, ({ app }) =>
      warning(`stopped its old copy of app ${app}, and kept the data`),
    ),
    "apps.app.deleted": meshEvent(app, ({ app }) => info(`removed app ${app}`)),
    "apps.update.available": meshEvent({ ...app, image: z.string() }, ({ app, image }) =>
      info(`found a newer ${image} for app ${app}`),
    ),
    "apps.backup.succeeded": meshEvent(app, ({ app }) => good(`backed up app ${app}`)),
    "apps.backup.failed": meshEvent(failure, ({ app, reason }) =>
      bad(`failed to back up app ${app}: ${reason}`),
    ),
  },
  settings: [
    {
      key: "apps-transfer-port",
      placeholder: "PORT",
      help: "TCP port on which this node exchanges apps' data with other nodes during a backup, move or restore",
      schema: integerSetting("must be a port from 1024 to 65535", 1_024, 65_535),
      defaultValue: 4_180,
    },
  ],
  stateFiles: {
    directory: { name: "apps", backup: { omitted: "separate-backup" }, kind: "directory" },
    /** The files of this node's apps, and their unfinished changes. */
    copies: {
      ...sealed,
      name: "apps/copies",
      backup: { omitted: "separate-backup" },
      ifLost: "this node's apps keep their data, but have to be deployed again",
    },
    /** Where this node's apps are backed up, with the passwords. */
    repositories: {
      ...sealed,
      name: "apps/repositories",
      backup: { omitted: "separate-backup" },
      ifLost: "this node's apps start new backups, and their earlier ones can still be restored",
    },
    /** The passwords of the repositories that this node keeps. */
    passwords: {
      ...sealed,
      name: "apps/passwords",
      backup: { part: "apps" },
      ifLost: "the backups of apps that this node keeps may need the recovery kit",
    },
  },
  vaultSubject: "app secrets",
});
