import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";
import { type Offer, type OfferSide, offersFormat } from "../offers/offer-store.ts";

function side(id: string): OfferSide {
  return { cluster: { id, uid: `uid-${id}` }, reportKey: `key-${id}`, namespace: "default", name: "db" };
}

const offer: Offer = {
  source: side("home"),
  target: side("edge"),
  network: null,
  isWithdrawn: false,
  updatedAt: new Date(0).toISOString(),
  updatedBy: "ada",
  version: 1,
  signature: "signed",
};

export const stateSamples: StateSamples<typeof manifest> = {
  offers: stateSample(offersFormat, [
    offer,
    { ...offer, target: side("barn"), isWithdrawn: true, version: 2 },
  ]),
};
