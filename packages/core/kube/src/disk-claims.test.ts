import { expect, it } from "vitest";
import { listDiskClaims } from "./disk-claims.ts";

it("lists only the claims that are bound to a folder on a node", async () => {
  const specs = { card: { hostPath: { path: "/srv" } }, usb: { local: { path: "/mnt" } }, nas: { nfs: {} } };
  const volumes = Object.entries(specs).map(([name, spec]) => ({ metadata: { name }, spec }));
  const claims = [...Object.keys(specs), undefined].map((volumeName) => ({
    metadata: { name: volumeName ?? "pending" },
    spec: { volumeName },
  }));
  const get = async <T>(path: string) => ({ items: path.endsWith("claims") ? claims : volumes }) as T;
  expect(await listDiskClaims({ get })).toMatchObject([
    { name: "card", path: "/srv" },
    { name: "usb", path: "/mnt" },
  ]);
});
