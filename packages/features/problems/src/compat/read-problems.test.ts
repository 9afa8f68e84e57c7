import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { readProblems } from "./read-problems.ts";

const readFailing = (failure: MeshError) => readProblems({ call: () => Promise.reject(failure) }, {});

it("says to upgrade a node that lacks the list", async () => {
  await expect(readFailing(new MeshError("NOT_FOUND", "/api/v2/problems not found"))).rejects.toThrow(
    "upgrade it first",
  );
});

it("passes other errors on", async () => {
  const error = new MeshError("UNAVAILABLE", "No connection");
  await expect(readFailing(error)).rejects.toBe(error);
});
