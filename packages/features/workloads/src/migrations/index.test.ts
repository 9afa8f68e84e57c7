import { hash } from "node:crypto";
import { expect, it } from "vitest";
import * as z from "zod";
import { DB, TwoClusters } from "../offers/two-clusters.fixture.ts";

const collection = { name: "service-offers", schema: z.looseObject({}) };
/** The text that 0.4.0 signed. */
const SIGNED =
  '{"isWithdrawn":false,"kind":"service offer","network":null,"signature":null,' +
  '"source":{"cluster":{"id":"home","uid":"home-1"},"name":"db","namespace":"default","reportKey":"one"},' +
  '"target":{"cluster":{"id":"edge","uid":"edge-1"},"name":"orders","namespace":"shop","reportKey":"two"},' +
  '"updatedAt":"2026-01-01T00:00:00.000Z","updatedBy":"ada","version":7}';

async function statusWith(changes: object) {
  const world = new TwoClusters();
  await world.join("a", { addresses: [] });
  const { kind: _, ...offer } = JSON.parse(SIGNED) as Record<string, unknown>;
  const record = { ...offer, signature: `ada/${hash("sha256", SIGNED)}`, ...changes };
  await world.mesh.node("a").documents.mesh.collection(collection).put("home/default/db/edge", record);
  await world.mesh.clock.advance(1_000);
  return world.status();
}

it("reads an offer of 0.4.0", async () => {
  expect(await statusWith({})).toMatchObject({
    ...DB,
    host: "orders.shop.svc",
    network: null,
    updatedBy: "ada",
  });
});

it("ignores an offer of 0.4.0 that a member has changed", async () => {
  expect(await statusWith({ network: "10.0.0.0/8" })).toBeUndefined();
});
