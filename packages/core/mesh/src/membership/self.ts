import type { NodeId } from "@pi-controller/schema";
import { compareVersions, type MemberUpdate, type Version, versionAfter } from "./member.ts";

/** Bytes of a signature, as Ed25519's (RFC 8032). */
export const SIGNATURE_BYTES = 64;

/** Port: a peer signs what it says of itself with the key that its id is made of, so that others can pass it on. */
export interface SelfReportSigner {
  /** Signs as this peer. @returns `SIGNATURE_BYTES` bytes, always the same ones for the same bytes */
  sign(bytes: Uint8Array): Uint8Array;
  /** Whether `node` signed these bytes. False, never an error, for what is no id of a key or no signature. */
  verify(node: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** What a peer says of itself in each of its messages. */
export interface SelfReport extends Version {
  readonly state: "alive" | "left";
  /** Of `selfReportBytes`, in base64url. */
  readonly signature: string;
}

/** Keeps this signature apart from all others that the same key makes. */
const DOMAIN = "pi-controller/membership/self-report/1";

/** What a member signs: that it, in this version, is alive or has left. No part can hold a line break. */
function selfReportBytes(node: NodeId, { bootEpoch, incarnation }: Version, state: SelfReport["state"]) {
  return new TextEncoder().encode([DOMAIN, node, bootEpoch, incarnation, state].join("\n"));
}

/** Makes the report that others can check and pass on. */
export function signSelfReport(
  signer: SelfReportSigner,
  node: NodeId,
  version: Version,
  state: SelfReport["state"],
): SelfReport {
  const signature = Buffer.from(signer.sign(selfReportBytes(node, version, state))).toString("base64url");
  return { state, bootEpoch: version.bootEpoch, incarnation: version.incarnation, signature };
}

/**
 * Whether the member has said of itself what an update presupposes: for `left` that it left, for all others that
 * it is alive in this version. Only such a version exists.
 */
export function isVouchedFor(signer: SelfReportSigner, update: MemberUpdate): boolean {
  const state = update.state === "left" ? "left" : "alive";
  const bytes = selfReportBytes(update.id, update, state);
  return signer.verify(update.id, bytes, Buffer.from(update.signature, "base64url"));
}

/** This peer as a member: always alive in its own eyes until it leaves. */
export class Self {
  readonly #id: NodeId;
  readonly #signer: SelfReportSigner;
  #version: Version;
  #leaving = false;
  /** Of this version and state; undefined until somebody asks. */
  #report: SelfReport | undefined;

  constructor(signer: SelfReportSigner, id: NodeId, bootEpoch: number) {
    this.#signer = signer;
    this.#id = id;
    this.#version = { bootEpoch, incarnation: 0 };
  }

  get report(): SelfReport {
    const state = this.#leaving ? "left" : "alive";
    this.#report ??= signSelfReport(this.#signer, this.#id, this.#version, state);
    return this.#report;
  }

  get leaving(): boolean {
    return this.#leaving;
  }

  leave(): void {
    this.#leaving = true;
    this.#report = undefined;
  }

  /** Denies what others may have come to believe while this process stood still. */
  renew(): void {
    if (!this.#leaving) this.#become(versionAfter(this.#version));
  }

  /**
   * Hears what others say of this peer, and denies it with a higher incarnation when it is wrong.
   *
   * @returns `denied` when others must be told, `outdated` when moreover they know a later life of this peer,
   *   `unproven` when this peer never said what the claim presupposes
   */
  hear(claim: MemberUpdate): "agreed" | "denied" | "outdated" | "unproven" {
    const order = compareVersions(claim, this.#version);
    const wrong = order > 0 || (order === 0 && claim.state !== "alive");
    if (this.#leaving || !wrong) return "agreed";
    const isNews = order > 0 || claim.state === "left";
    if (isNews && !isVouchedFor(this.#signer, claim)) return "unproven";
    const outdated = claim.bootEpoch > this.#version.bootEpoch;
    this.#become(versionAfter(claim));
    return outdated ? "outdated" : "denied";
  }

  #become(version: Version): void {
    this.#version = version;
    this.#report = undefined;
  }
}
