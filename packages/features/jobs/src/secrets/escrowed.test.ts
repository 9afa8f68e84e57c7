import { hash } from "node:crypto";
import { type OpenedSecret, PLACEHOLDER } from "@pi-controller/feature/escrow";
import { encodeJson } from "@pi-controller/mesh";
import { expect, it } from "vitest";
import { heldOf, savedValues } from "./escrowed.ts";
import { type Share, sharesOf, split } from "./shares.ts";

const values = { KEY: "hunter2" };
const bundle = encodeJson({ jobId: "upload", salt: "salt", isFixed: false, values });
const binding = { digest: hash("sha256", bundle), names: ["KEY"] };
const shares = sharesOf(split(bundle));

function copiesOf(held: readonly Share[]): OpenedSecret[] {
  return held
    .flatMap((share) => heldOf({ digest: binding.digest, share }))
    .map((secret) => ({ ...secret, content: Buffer.from(secret.content).toString("base64") }));
}

it.each([0, 1, 2])("restores split secrets without the share of keeper %i", (lost) => {
  expect(savedValues("upload", binding, copiesOf(shares.toSpliced(lost, 1)))).toEqual(values);
});

it("ignores parts that do not fit the signed digest", () => {
  const wrong = split(Buffer.from("something else"));
  expect(savedValues("upload", binding, copiesOf([wrong]))).toBeUndefined();
  expect(savedValues("upload", binding, copiesOf([wrong, ...shares]))).toEqual(values);
});

it("gives the secrets only to the job that they were submitted with", () => {
  const copies = copiesOf([split(bundle)]);
  expect(savedValues("upload", binding, copies)).toEqual(values);
  expect(savedValues("other", binding, copies)).toBeUndefined();
});

it("gives a trial restore placeholders only if the backup has enough shares", () => {
  const unread = (count: number) =>
    copiesOf(shares.slice(0, count)).map((copy) => ({ ...copy, content: null }));
  expect(savedValues("upload", binding, unread(1))).toBeUndefined();
  expect(savedValues("upload", binding, unread(2))).toEqual({ KEY: PLACEHOLDER });
});
