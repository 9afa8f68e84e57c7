import type { Acting } from "@pi-controller/access";
import { expect, it } from "vitest";
import { namedFilters } from "./named-kinds.ts";

/** The mesh has the cluster `home`. The second page of its log has an event of the deleted cluster `shed`. */
async function isKnown(
  cluster: string,
  { maySee }: { readonly maySee: boolean },
): Promise<boolean | undefined> {
  const filters = namedFilters({
    eventLog: {
      query: async (filter: { cluster: string }, { cursor }: { cursor?: string }) =>
        cursor === undefined
          ? { items: [], nextCursor: "older" }
          : { items: filter.cluster === "shed" ? [{}] : [], nextCursor: null },
    },
    ports: { hasCluster: (name: string) => name === "home" },
    security: { authorize: () => (maySee ? undefined : "No right") },
  } as unknown as Parameters<typeof namedFilters>[0]);
  return filters.find(({ field }) => field === "cluster")?.isKnown(cluster, {} as Acting);
}

it.each([
  ["a cluster without events", "home", true, true],
  ["a deleted cluster that has events", "shed", false, true],
  ["no cluster that the caller may not see", "home", false, false],
  ["no mistyped cluster", "hom", true, false],
])("lets events be filtered by %s", async (_, cluster, maySee, expected) => {
  expect(await isKnown(cluster, { maySee })).toBe(expected);
});
