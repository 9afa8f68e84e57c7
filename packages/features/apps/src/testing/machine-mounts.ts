// The root actions for mounts on an `AppMachine`. Every mount is small and on the card, unless the test says otherwise.
import { parseInput } from "@pi-controller/schema";
import { choicesIn } from "../mounts/choices.ts";
import { decideUses } from "../mounts/defaults.ts";
import { layoutOf } from "../mounts/layout.ts";
import type { AppsClient, InspectedMount } from "../root/index.ts";
import { type MountLayout, type MountQuery, mountsInput } from "../root/inputs.ts";
import { kindOf } from "../root/mount-places.ts";
import { placesOf } from "../root/places.ts";
import type { AppMachine } from "./app-machine.ts";

const CARD = { id: "179:2", mountPoint: "/", device: "/dev/mmcblk0p2", freeBytes: 20e9, totalBytes: 32e9 };

export function mountActionsOf(
  machine: AppMachine,
): Pick<AppsClient, "acceptAppDataLoss" | "checkKeptAppData" | "inspectAppMounts"> {
  return {
    inspectAppMounts: async (query) => inspect(machine, parseInput(mountsInput, query, "mounts")),
    checkKeptAppData: async () => undefined,
    async acceptAppDataLoss({ app }) {
      const lost = inspect(machine, { app }).filter(({ problem }) => problem !== null);
      machine.folderOf(app).dataProblem = undefined;
      return lost.map(({ source }) => source);
    },
  };
}

function inspect(machine: AppMachine, { app, next }: MountQuery): InspectedMount[] {
  const { choices, mounts } = next ?? installedLayout(machine, app);
  const folder = machine.apps.get(app);
  return mounts.map(({ isReadOnly, name, source }) => {
    const kind = kindOf(name);
    const isOutside = kind === "host" || kind === "external";
    const given = machine.mounts.get(source);
    const bytes = given?.bytes ?? 1e6;
    const decision = decideUses({
      ...{ source, kind, bytes, isOutside, choice: choices[source], obstacle: undefined },
      ...{ wasSmall: false, hasDatabase: false, hasOtherWriters: false },
      doubt: kind === "external" || (isOutside && isReadOnly) ? "it is not the app's own" : undefined,
    });
    return {
      ...{ name, source, kind, bytes, isReadOnly, path: `/${name}`, disk: CARD, users: [], ...decision },
      exists: folder?.mode !== undefined,
      isEmpty: (folder?.data ?? []).length === 0,
      problem: folder?.dataProblem ?? null,
      ...given,
    };
  });
}

function installedLayout(machine: AppMachine, name: string): MountLayout {
  const installation = machine.apps.get(name)?.installation;
  if (installation === undefined) return { mounts: [], choices: {} };
  const app = { name, folder: placesOf(name).project, config: machine.configOf(installation) };
  return layoutOf(app, choicesIn(machine.filesOf(installation)));
}
