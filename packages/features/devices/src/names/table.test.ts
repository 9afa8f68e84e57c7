import { seededRandom } from "@pi-controller/runtime";
import { dnsLabelSchema } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { type NameRecord, nameTable } from "./table.ts";

const LONG = "w".repeat(63);

it("gives a renamed device its name, and leaves other names as they are", () => {
  const { idOf, nameOf } = nameTable([{ device: "lamp", name: "desk" }]);
  expect([nameOf("lamp"), idOf("desk"), nameOf("fan"), idOf("fan")]).toEqual(["desk", "lamp", "fan", "fan"]);
});

it("lets a name that was given up stand for the same new id in every release", () => {
  expect(nameTable([{ device: "lamp", name: "desk" }]).idOf("lamp")).toBe("lamp-86038");
});

it("gives each successive device of one name an id of its own, which later renames do not change", () => {
  const records: NameRecord[] = [];
  for (const name of ["first", "second", "third"])
    records.push({ device: nameTable(records).idOf("lamp"), name });
  const fourth = nameTable(records).idOf("lamp");
  expect(new Set([...records.map(({ device }) => device), fourth]).size).toBe(4);
  expect(nameTable(records.with(0, { device: "lamp", name: "other" })).idOf("lamp")).toBe(fourth);
});

it("gives a name to the record with the highest rank", () => {
  const { idOf, nameOf } = nameTable([
    { device: "deleted", name: "desk" },
    { device: "lamp", name: "desk", rank: 1 },
  ]);
  expect([idOf("desk"), nameOf("deleted")]).toEqual(["lamp", expect.stringMatching(/^desk-\w{5}$/)]);
});

it.each(Array.from({ length: 10 }, (_, seed) => seed))(
  "pairs ids and valid names one to one, whatever the order of the records (seed %i)",
  (seed) => {
    const random = seededRandom(seed);
    let texts = ["a", "b", "c", "d", LONG];
    const pick = () => texts[Math.floor(random.next() * texts.length)] as string;
    const records = new Map<string, NameRecord>();
    for (let step = 0; step < 12; step++) {
      const device = pick();
      records.set(device, { device, name: pick(), rank: Math.floor(random.next() * 2) });
      const { idOf, nameOf } = nameTable([...records.values()]);
      const reversed = nameTable([...records.values()].toReversed());
      texts = [...new Set(texts.flatMap((text) => [text, idOf(text), nameOf(text)]))];
      expect(texts.map((text) => [nameOf(idOf(text)), idOf(nameOf(text))])).toEqual(
        texts.map((text) => [text, text]),
      );
      expect(texts.map(reversed.nameOf)).toEqual(texts.map(nameOf));
    }
    expect(texts.filter((text) => !dnsLabelSchema.safeParse(text).success)).toEqual([]);
  },
);
