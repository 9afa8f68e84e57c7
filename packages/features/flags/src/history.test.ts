import { expect, it } from "vitest";
import { expiredIn, historiesOf, MAX_DELETED_FLAGS, MAX_EARLIER_REVISIONS } from "./history.ts";
import { HISTORY_LENGTH, type Revision } from "./revision.ts";

function revision(name: string, number: number, changedAtMs: number, isDeletion = false): Revision {
  const id = `${name}@${number}`;
  const definition = isDeletion
    ? null
    : { type: "number" as const, value: number, description: "", overrides: [] };
  const change = { changedAt: new Date(changedAtMs).toISOString(), changedBy: "ada", node: "node-kitchen" };
  return { name, number, id, digest: id, parent: null, definition, text: "", signature: "", ...change };
}

const range = (length: number) => Array.from({ length }, (_, index) => index + 1);

it("orders revisions by number rather than by time", () => {
  const [early, late] = [revision("a", 2, 0), revision("a", 1, 9_000)];
  expect(historiesOf([late, early]).get("a")).toEqual([early, late]);
});

it("ignores duplicate revisions", () => {
  expect(historiesOf([revision("a", 1, 0), revision("a", 1, 0)]).get("a")).toHaveLength(1);
});

it("caps the total history, but keeps an undo step for a rarely changed flag", () => {
  const busy = range(50).flatMap((flag) =>
    range(HISTORY_LENGTH).map((n) => revision(`busy${flag}`, n, 9_000)),
  );
  const all = [...busy, revision("quiet", 1, 0), revision("quiet", 2, 0)];
  const expired = expiredIn(historiesOf(all));
  expect(all.length - expired.length).toBe(51 + MAX_EARLIER_REVISIONS);
  expect(expired.filter(({ name, number }) => name === "quiet" || number >= HISTORY_LENGTH - 1)).toEqual([]);
});

it("drops the oldest deleted flag and its history when over the limit", () => {
  const all = range(MAX_DELETED_FLAGS + 1).flatMap((n) => [
    revision(`f${n}`, 1, 0),
    revision(`f${n}`, 2, n, true),
  ]);
  expect(expiredIn(historiesOf(all)).map(({ id }) => id)).toEqual(["f1@2", "f1@1"]);
});
