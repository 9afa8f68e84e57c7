import { expect, it } from "vitest";
import { locationOf } from "./target-identity.ts";

it.each([
  ["s3", "https://s3.example.org/b/f", "https://S3.example.org:443/b//f/", true],
  ["s3", "https://s3.example.org/b/f", "https://s3.example.org/b/F", false],
  ["ssh", "ada@nas/backups", "ssh://ada@NAS:22/backups/", true],
  ["ssh", "ada@nas:backups", "ada@nas/~/backups", true],
  ["ssh", "ada@nas:backups", "ada@nas/backups", false],
  ["ssh", "ada@nas:backups", "bob@nas:backups", false],
  ["ssh", "ada@nas/backups", "ada@nas:2222/backups", false],
] as const)("%s: treats %s and %s as the same location: %s", async (kind, one, other, isSame) => {
  const [first, second] = await Promise.all([one, other].map((place) => locationOf({ kind, place })));
  expect(first === second).toBe(isSame);
});
