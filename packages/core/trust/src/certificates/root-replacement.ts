// Starts, finishes, cancels and describes the replacement of the mesh's root. `root-chains.ts` explains how both roots work meanwhile.
import { createPublicKey, sign } from "node:crypto";
import { MeshError, type RootStatus, rootEndorsementText } from "@pi-controller/schema";
import type { AuthorityKey } from "../keys.ts";
import type { StatementOf } from "../statements/statements.ts";
import type { TrustView } from "../statements/view.ts";
import {
  type AuthorityComponents,
  claimsOf,
  derivedRootKey,
  rootGeneration,
  rootIssuer,
} from "./certificate-authority.ts";
import { crossTemplate, laterRootTemplate } from "./profiles.ts";
import { formatFingerprint, readCertificate } from "./read-certificate.ts";
import { isOverlapping } from "./root-chains.ts";
import { constrainedNames, isConstrained } from "./root-constraints.ts";

type Components = Pick<AuthorityComponents, "nodeName" | "trust">;
type ReadingComponents = Pick<Components, "nodeName"> & {
  readonly trust: Pick<Components["trust"], "now" | "view">;
};

/** Leaves time for a whole overlap, and for noticing the advice. */
const EXPIRY_ADVICE_MS = 365 * 24 * 3_600_000;

/**
 * Publishes a new root. All nodes then wait for certificates, so call `certifyWaiting` next.
 *
 * @throws MeshError FAILED_PRECONDITION if a replacement is in progress
 */
export async function startRootReplacement({ trust }: Components, authority: AuthorityKey): Promise<void> {
  const { view } = trust;
  const nowMs = trust.now();
  refuseSecondReplacement(view, nowMs);
  const old = rootIssuer(view, authority);
  const generation = rootGeneration(view) + 1;
  const privateKey = derivedRootKey(authority, generation);
  const publicKey = createPublicKey(privateKey);
  // A restored mesh counts its generations from 1, but may have kept a later root. Two roots must not share a name.
  const number = Number(/ (\d+)$/.exec(old.commonName)?.[1] ?? 1) + 1;
  const template = laterRootTemplate({ meshName: view.meshName, generation: number, key: publicKey }, nowMs);
  const issuer = { commonName: template.commonName, privateKey, publicKey };
  const { buildCertificate } = await import("./x509-builder.ts");
  const certificate = await buildCertificate(template, issuer);
  const crossCertificate = await buildCertificate(crossTemplate(old, nowMs), issuer);
  const endorsement = sign("sha256", Buffer.from(rootEndorsementText(certificate)), old.privateKey);
  const statement = {
    kind: "root",
    generation,
    certificate,
    previous: view.rootCertificate,
    crossCertificate,
    endorsement: endorsement.toString("base64url"),
    startedAt: new Date(nowMs).toISOString(),
    endsAt: new Date(readCertificate(crossCertificate).notAfterMs).toISOString(),
    isFinished: false,
  } as const;
  // Another request may have been faster.
  refuseSecondReplacement(trust.view, nowMs);
  await trust.publish([trust.sign(statement, [authority])]);
}

function refuseSecondReplacement(view: TrustView, nowMs: number): void {
  if (isOverlapping(view, nowMs))
    throw new MeshError(
      "FAILED_PRECONDITION",
      "The root certificate is already being replaced. Finish that first",
    );
}

/**
 * Ends the overlap, so that nodes serve certificates under the new root only.
 *
 * @param force even if some nodes have not confirmed that they work with the new root
 * @throws MeshError FAILED_PRECONDITION if no replacement is in progress, or such nodes exist
 */
export async function finishRootReplacement(
  components: Components,
  authority: AuthorityKey,
  { force }: { readonly force: boolean },
): Promise<void> {
  const { trust } = components;
  const replacement = runningReplacement(components);
  const behind = progressOf(components).filter(({ isReady }) => !isReady);
  if (behind.length > 0 && !force) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `These nodes do not work with the new root yet: ${behind.map(({ name }) => name).join(", ")}. ` +
        "Start or upgrade them, or finish with force",
    );
  }
  await trust.publish([trust.sign({ ...replacement, isFinished: true }, [authority])]);
}

/**
 * Returns to the previous root. All nodes then wait for certificates, so call `certifyWaiting` next.
 *
 * @throws MeshError FAILED_PRECONDITION if no replacement is in progress
 */
export async function cancelRootReplacement(components: Components, authority: AuthorityKey): Promise<void> {
  const { trust } = components;
  const replacement = runningReplacement(components);
  await trust.publish([trust.sign({ ...replacement, isCancelled: true }, [authority])]);
}

function runningReplacement({ trust }: Components): Omit<StatementOf<"root">, "version" | "issuedAt"> {
  const { rootReplacement } = trust.view;
  if (rootReplacement === undefined || !isOverlapping(trust.view, trust.now())) {
    throw new MeshError("FAILED_PRECONDITION", "The root certificate is not being replaced");
  }
  const { version: _version, issuedAt: _issuedAt, ...rest } = rootReplacement;
  return rest;
}

export function rootStatus(components: ReadingComponents): RootStatus {
  const { nodeName, trust } = components;
  const { view } = trust;
  const { rootCertificate, rootReplacement } = view;
  const nowMs = trust.now();
  const root = summaryOf(rootCertificate);
  const expiresSoon = Date.parse(root.notAfter) - nowMs < EXPIRY_ADVICE_MS;
  const uncovered = root.isConstrained
    ? []
    : claimsOf(view, nodeName).flatMap(({ certified }) => {
        const kept = Object.values(constrainedNames(certified)).flat();
        return [...certified.dnsNames, ...certified.ipAddresses].filter((name) => !kept.includes(name));
      });
  return {
    ...root,
    advice: !root.isConstrained ? "unconstrained" : expiresSoon ? "expires-soon" : null,
    namesToLose: [...new Set(uncovered)].sort(),
    replacement:
      rootReplacement === undefined
        ? null
        : {
            previous: summaryOf(rootReplacement.previous),
            startedAt: rootReplacement.startedAt,
            endsAt: rootReplacement.endsAt,
            isFinished: !isOverlapping(view, nowMs),
            nodes: progressOf(components),
          },
  };
}

function summaryOf(pem: string) {
  const { commonName, fingerprint, notAfterMs } = readCertificate(pem);
  return {
    subject: commonName,
    fingerprint: formatFingerprint(fingerprint),
    notAfter: new Date(notAfterMs).toISOString(),
    isConstrained: isConstrained(pem),
  };
}

function progressOf({
  nodeName,
  trust: { view },
}: ReadingComponents): NonNullable<RootStatus["replacement"]>["nodes"] {
  return [...view.members.keys()]
    .map((node) => {
      const report = view.rootReports.get(node);
      const isCurrent = report !== undefined && report.generation === view.rootReplacement?.generation;
      const verifiesWith = isCurrent ? report.verifiesWith : ("unknown" as const);
      const isReady = verifiesWith === "both" || verifiesWith === "new";
      return { node, name: nodeName(node) ?? node, verifiesWith, isReady };
    })
    .sort((one, other) => one.name.localeCompare(other.name));
}
