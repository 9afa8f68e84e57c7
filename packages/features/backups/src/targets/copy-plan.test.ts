import { expect, it } from "vitest";
import type { ListedCluster } from "../clusters/cluster-directory.ts";
import { fromStored, obsoleteCopies } from "./copy-plan.ts";

it("keeps a wanted cluster backup when its mesh backup expires", () => {
  const clusterCopies = ["home", "lab"].map((cluster) => ({ id: cluster, backup: "1", cluster }));
  const present = fromStored({ copies: ["1", "2"], clusterCopies });
  const wanted = {
    backups: [],
    clusters: [{ id: "home" } as ListedCluster],
    keep: 1,
    isDeleted: () => false,
  };
  expect(obsoleteCopies(present, wanted).map(({ id }) => id)).toEqual(["1", "lab"]);
});
