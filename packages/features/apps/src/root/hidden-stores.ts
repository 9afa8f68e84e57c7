import { dirname, posix } from "node:path";
import { isSystemFolder } from "../mounts/defaults.ts";
import { type AppData, pathsBelow } from "./app-data.ts";
import { followLinks } from "./disks.ts";
import type { ComposeConfig, Override } from "./override.ts";
import { listStores } from "./stores.ts";

/**
 * Covers the app's stores with empty folders in the services that mount a whole disk. A failing update could otherwise destroy
 * the copy that its rollback needs, and a gallery would show every photo twice.
 */
export async function hideStores(
  home: Pick<AppData, "access" | "folder">,
  config: ComposeConfig,
  file: Override["file"],
): Promise<Override["file"]> {
  const stores = (await listStores(home)).slice(1).map((store) => dirname(store));
  const services: Record<string, { readonly volumes?: readonly object[] }> = { ...file.services };
  for (const [name, { volumes = [] }] of Object.entries(config.services)) {
    // In a read-only mount, Docker could not create the folder again once the store is gone.
    for (const { source = "", target } of volumes.filter((each) => each.type === "bind" && !each.read_only)) {
      const path = await followLinks(source.replaceAll("$$", "$"));
      const covers = (isSystemFolder(path) ? [] : pathsBelow(path, stores)).map((place) => ({
        type: "tmpfs",
        target: posix.join(target, place.split("$").join("$$")),
      }));
      services[name] = { ...services[name], volumes: [...(services[name]?.volumes ?? []), ...covers] };
    }
  }
  return { ...file, services };
}
