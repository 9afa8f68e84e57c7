// Finds the certificate problems that only an admin's password can solve, so that the owner hears of them before a browser warns.
import { isIPv4 } from "node:net";
import { backgroundService, type Clock, type Logger, repeat, type Service } from "@pi-controller/runtime";
import { type AddressConflict, type CertificateNeed, DAY_MS, type NodeId } from "@pi-controller/schema";
import type { TrustView } from "../statements/view.ts";
import { claimsOf, ownPolicy, waitingRequests } from "./certificate-authority.ts";
import type { ServedCertificates } from "./node-certificates.ts";
import { readCertificate } from "./read-certificate.ts";
import { isSiteLocal } from "./request-review.ts";
import { isStale } from "./root-chains.ts";

/** Leaves the owner of a new node two days to log in without being asked. */
const PROVISIONAL_WARNING_MS = 5 * DAY_MS;
const ROOT_WARNING_MS = 90 * DAY_MS;
/** A need is reported at its second check, by when the node has sent its request and a new router has reached the internet. */
const CHECK_INTERVAL_MS = 5 * 60_000;
const CERTIFY =
  "Choose Certify nodes under Security, Certificates, or run: pictl security certificates certify";

/**
 * Judges the certificate that this node serves. The texts name no host, because the doctor's reports must not.
 *
 * @param addresses those at which other machines reach the node. IPv6 is ignored: nobody types it, and its prefixes come and go
 * @returns the most pressing need, if there is any
 */
export function certificateNeed(
  { authority, leaf, renewsAtMs }: ServedCertificates,
  addresses: readonly string[],
  nowMs: number,
): CertificateNeed | undefined {
  if (authority === undefined) {
    const detail = "Its certificate is self-signed, so browsers warn and programs refuse to connect.";
    return { kind: "self-signed", detail, fix: CERTIFY };
  }
  const leftMs = authority.notAfterMs - nowMs;
  const day = new Date(authority.notAfterMs).toISOString().slice(0, 10);
  const isProvisional = renewsAtMs === undefined;
  if (isProvisional && leftMs < PROVISIONAL_WARNING_MS) {
    const detail = `The certificate from its join token expires on ${day}. Browsers will warn after that.`;
    return { kind: "provisional", detail, fix: CERTIFY };
  }
  if (!isProvisional && leftMs < ROOT_WARNING_MS) {
    const fix = "Replace the root under Security, Certificates, and install the new one on your devices.";
    return { kind: "root", detail: `The mesh's root certificate expires on ${day}.`, fix };
  }
  if (!addresses.some((address) => isMissing(address, leaf.names.ipAddresses))) return undefined;
  return {
    kind: "address",
    detail:
      'It has a new IP address, at which browsers warn. Its .local name still works. See "After a new router" in the manual.',
    fix: CERTIFY,
  };
}

function isMissing(address: string, certified: readonly string[]): boolean {
  return isIPv4(address) && ownPolicy().allowsAddress(address) && !certified.includes(address);
}

export interface NeedWatchComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly need: () => CertificateNeed | undefined;
  readonly onNeeded: (need: CertificateNeed) => void;
}

/** Reports each need that lasts, once for every start of the peer. */
export function certificateNeedWatch({ clock, logger, need, onNeeded }: NeedWatchComponents): Service {
  let lastKind: CertificateNeed["kind"] | undefined;
  let sightings = 0;
  function check(): void {
    const current = need();
    sightings = current?.kind === lastKind ? sightings + 1 : 1;
    lastKind = current?.kind;
    if (current !== undefined && sightings === 2) onNeeded(current);
  }
  return backgroundService("certificate needs", (subscriptions) => {
    subscriptions.add(
      repeat(clock, CHECK_INTERVAL_MS, check, (error) =>
        logger.error({ error }, "Failed to check the certificate"),
      ),
    );
  });
}

/** Where the members are, according to the mesh's unsigned records. */
export interface NodePlaces {
  /** Without virtual addresses, and without container bridges, which are the same on many nodes. */
  addressesOf(node: NodeId): readonly string[];
  siteOf(node: NodeId): string;
}

/** The waiting nodes that are worth an admin's attention, unlike one that has just joined, or only has a new container bridge. */
export function nodesToCertify(view: TrustView, places: NodePlaces, nowMs: number): NodeId[] {
  const waiting = new Set(waitingRequests(view).map(({ node }) => node));
  return claimsOf(view, () => undefined)
    .filter(({ certified, node }) => {
      if (!waiting.has(node)) return false;
      const answer = view.certificates.get(node);
      if (answer === undefined) return !canWaitForLogin(view, node, nowMs);
      if (isStale(view, answer)) return true;
      return places.addressesOf(node).some((address) => isMissing(address, certified.ipAddresses));
    })
    .map(({ node }) => node);
}

/** Whether the certificate from the node's join token lasts a while yet, and any admin's login will replace it. */
function canWaitForLogin(view: TrustView, node: NodeId, nowMs: number): boolean {
  const token = view.members.get(node)?.admittedBy.token;
  if (token === undefined || view.suspectJoinTokens.has(token)) return false;
  const authority = view.joinTokens.get(token)?.authority;
  if (authority === undefined) return false;
  return readCertificate(authority.certificate).notAfterMs - nowMs >= PROVISIONAL_WARNING_MS;
}

/** The home network addresses that several nodes request, and that one of them uses without a certificate. */
export function addressConflicts(view: TrustView, places: NodePlaces): AddressConflict[] {
  const requests = claimsOf(view, () => undefined).flatMap(({ certified, node, requested }) =>
    requested.ipAddresses.filter(isSiteLocal).map((address) => {
      const isLacking =
        !certified.ipAddresses.includes(address) && places.addressesOf(node).includes(address);
      return { address, node, isLacking };
    }),
  );
  return [...Map.groupBy(requests, ({ address }) => address)]
    .filter(([, rivals]) => rivals.length > 1 && rivals.some(({ isLacking }) => isLacking))
    .map(([address, rivals]) => ({
      address,
      nodes: rivals.map(({ node }) => node),
      isAcrossSites: new Set(rivals.map(({ node }) => places.siteOf(node))).size === rivals.length,
    }));
}
