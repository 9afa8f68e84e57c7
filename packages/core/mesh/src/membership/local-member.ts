import type { NodeId } from "@pi-controller/schema";
import { compareVersions, type MemberUpdate, type Version, versionAfter } from "./member.ts";

/** The size of an Ed25519 signature (RFC 8032). */
export const SIGNATURE_BYTES = 64;

/** Port: signs a peer's reports about itself with the key behind its id, so that others can relay them. */
export interface SelfReportSigner {
  /** Signs as this peer, deterministically. @returns `SIGNATURE_BYTES` bytes */
  sign(bytes: Uint8Array): Uint8Array;
  /** Whether `node` signed these bytes. Returns false, and never throws, for a malformed id or signature. */
  verify(node: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean;
}

/** A peer's own state, included in each of its messages. */
export interface SelfReport extends Version {
  readonly state: "alive" | "left";
  /** Signature over `selfReportBytes`, in base64url. */
  readonly signature: string;
}

/** Domain separation from other signatures made with the same key. */
const DOMAIN = "pi-controller/membership/self-report/1";

/** The signed bytes: the member's id, version and state. No field can contain a line break. */
function selfReportBytes(node: NodeId, { bootEpoch, incarnation }: Version, state: SelfReport["state"]) {
  return new TextEncoder().encode([DOMAIN, node, bootEpoch, incarnation, state].join("\n"));
}

/** Creates a report that other peers can verify and relay. */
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
 * Whether the member signed the version in an update: as `left` for that state, and as `alive` for all
 * others. No other version is valid.
 */
export function hasValidSignature(signer: SelfReportSigner, update: MemberUpdate): boolean {
  const state = update.state === "left" ? "left" : "alive";
  const bytes = selfReportBytes(update.id, update, state);
  return signer.verify(update.id, bytes, Buffer.from(update.signature, "base64url"));
}

/** This peer's own membership state, which is always alive until it leaves. */
export class LocalMember {
  readonly #id: NodeId;
  readonly #signer: SelfReportSigner;
  #version: Version;
  #leaving = false;
  /** Cached report for the current version and state, signed on first use. */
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

  /** Moves to a new version, to refute any suspicion that arose while this process was stalled. */
  renew(): void {
    if (!this.#leaving) this.#setVersion(versionAfter(this.#version));
  }

  /**
   * Handles an update about this peer, and refutes it with a higher incarnation if it is wrong.
   *
   * @returns `denied` if the refutation must be broadcast; `outdated` if, in addition, others know a later
   * boot epoch of this peer; `unproven` if this peer never signed the claimed version
   */
  handleUpdate(claim: MemberUpdate): "agreed" | "denied" | "outdated" | "unproven" {
    const order = compareVersions(claim, this.#version);
    const wrong = order > 0 || (order === 0 && claim.state !== "alive");
    if (this.#leaving || !wrong) return "agreed";
    const isNews = order > 0 || claim.state === "left";
    if (isNews && !hasValidSignature(this.#signer, claim)) return "unproven";
    const outdated = claim.bootEpoch > this.#version.bootEpoch;
    this.#setVersion(versionAfter(claim));
    return outdated ? "outdated" : "denied";
  }

  #setVersion(version: Version): void {
    this.#version = version;
    this.#report = undefined;
  }
}
