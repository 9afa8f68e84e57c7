// The mounts that a revision asks for, before a node has resolved them.
import { isWithin } from "../files/paths.ts";
import type { ComposeApp } from "../plan/facts.ts";
import { type Mount, mountsOf } from "../plan/mounts.ts";
import type { DeclaredMount, MountLayout } from "../root/inputs.ts";
import type { MountChoices } from "./choices.ts";
import { holdsNoData } from "./defaults.ts";

/** @param volumes the Docker names of further volumes, such as those that replace anonymous ones */
export function layoutOf(
  app: ComposeApp,
  choices: MountChoices,
  volumes: readonly string[] = [],
): MountLayout {
  const all = app.config.services
    .flatMap((service) => mountsOf(app, service))
    .filter(({ source }) => source !== "" && !holdsNoData(source))
    .map((mount) => ({ ...mount, name: partNameOf(app, mount) }));
  const mounts = new Map<string, DeclaredMount>();
  for (const { name, source } of all) {
    const isReadOnly = all.every((other) => other.isReadOnly || !isWithin(name, other.name));
    mounts.set(name, { name, source, isReadOnly });
  }
  const named = Object.values(app.config.volumes).map(({ name }) => name);
  const anonymous = volumes
    .filter((name) => !named.includes(name))
    .map((name) => volumeMount(app.name, name));
  return { mounts: [...mounts.values(), ...anonymous], choices };
}

/** Describes a volume that the Compose file does not name. */
export function volumeMount(app: string, volume: string): DeclaredMount {
  const source = volume.startsWith(`${app}_`) ? volume.slice(app.length + 1) : volume;
  return { name: `volumes/${volume}`, source, isReadOnly: false };
}

function partNameOf({ config }: ComposeApp, { kind, source }: Mount): string {
  if (kind === "folder") return `project${source.slice(1)}`;
  if (kind === "host") return `host${source}`;
  return kind === "external" ? `external/${source}` : `volumes/${config.volumes[source]?.name ?? source}`;
}
