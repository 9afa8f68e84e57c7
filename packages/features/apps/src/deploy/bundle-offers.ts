import type { AskingNode } from "@pi-controller/operations";
import type { Timer } from "@pi-controller/runtime";
import { type Bundle, bundleDigest } from "../bundle.ts";
import type { AppsComponents } from "../components.ts";
import { askingStep } from "../step-inputs.ts";

/** Longer than an operation waits for a node that is away. */
const OFFER_MS = 15 * 60_000;

/** Holds bundles in memory until the app's nodes have fetched them. */
export class BundleOffers {
  readonly #components: Pick<AppsComponents, "clock">;
  /** By digest. */
  readonly #offers = new Map<string, { readonly bundle: Bundle; readonly expiry: Timer }>();

  constructor(components: Pick<AppsComponents, "clock">) {
    this.#components = components;
  }

  add(bundle: Bundle): void {
    const digest = bundleDigest(bundle);
    this.#offers.get(digest)?.expiry.cancel();
    const expiry = this.#components.clock.setTimer(() => this.#offers.delete(digest), OFFER_MS);
    this.#offers.set(digest, { bundle, expiry });
  }

  /** Answers `apps.bundle`. @returns undefined unless the asking node's signed step names an offered bundle */
  answer(from: AskingNode): { readonly bundle: Bundle } | undefined {
    const offer = this.#offers.get(askingStep(from, "apps.prepare")?.record.revision.digest ?? "");
    return offer && { bundle: offer.bundle };
  }

  clear(): void {
    for (const { expiry } of this.#offers.values()) expiry.cancel();
    this.#offers.clear();
  }
}
