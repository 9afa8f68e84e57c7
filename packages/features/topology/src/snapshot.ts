// Pure functions that version a snapshot, and tell a watcher what has changed in it.
import type { Sections, Topology, TopologyChange } from "./contract/index.ts";
import { versionOf } from "./version.ts";

const SECTION_NAMES = [
  "nodes",
  "ring",
  "locks",
  "flags",
  "unknown",
] as const satisfies readonly (keyof Sections)[];

export function snapshotOf(sections: Sections): Topology {
  return { version: versionOf(sectionVersions(sections)), ...sections };
}

/**
 * The cursor lists the version of each section, so the peer needs no memory of its watchers.
 *
 * @param seen the watcher's cursor; without one, all sections count as changed
 */
export function changeSince(
  seen: string | undefined,
  sections: Sections,
): { cursor: string; change: TopologyChange } {
  const versions = sectionVersions(sections);
  const seenVersions = seen?.split(".") ?? [];
  const changed = SECTION_NAMES.filter((_name, index) => versions[index] !== seenVersions[index]);
  const change = Object.fromEntries(changed.map((name) => [name, sections[name]]));
  return { cursor: versions.join("."), change: { version: versionOf(versions), ...change } };
}

function sectionVersions(sections: Sections): string[] {
  return SECTION_NAMES.map((name) => versionOf(sections[name]));
}
