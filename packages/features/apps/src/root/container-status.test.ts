import { describe, expect, it } from "vitest";
import { inStopOrder } from "./container-status.ts";

describe("the order of stopping", () => {
  const db = { service: "db", dependencies: [] };
  const web = { service: "web", dependencies: ["db"] };

  it("puts a database after its clients", () => {
    expect(inStopOrder([db, web])).toEqual([[web], [db]]);
  });

  it("stops a cycle all at once", () => {
    expect(inStopOrder([{ ...db, dependencies: ["web"] }, web])).toHaveLength(1);
  });
});
