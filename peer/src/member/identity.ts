import { hostname } from "node:os";
import { join } from "node:path";
import { manifests } from "@pi-controller/catalog/manifests";
import { createIdentity, type IdentityFeature } from "@pi-controller/identity";
import type { Introduction, SelfReportSigner } from "@pi-controller/mesh";
import { type Clock, type Logger, sleep } from "@pi-controller/runtime";
import { MeshError, type NodeId, type NodeMachine } from "@pi-controller/schema";
import { askUnverified, type Trust } from "@pi-controller/trust";
import type { StageEnd } from "../stage.ts";
import { IDENTITY_CONTEST, markForgetting } from "../storage/data-directory.ts";
import type { MemberCore } from "./core.ts";
import type { MemberSecurity } from "./security.ts";
import { signedBy } from "./user-signatures.ts";

const SIGN_OF_LIFE = "/api/v1/enrolment/sign-of-life";
const RETRY_MS = 10_000;

export interface MemberIdentityComponents {
  readonly signer: SelfReportSigner;
  readonly introduction: Introduction;
  readonly trust: Pick<Trust, "now">;
  readonly apiUrls: () => readonly string[];
  /** Called only after the member is assembled. */
  readonly core: () => Pick<MemberCore, "documents" | "events" | "pins"> & {
    readonly security: Pick<MemberSecurity, "confirm" | "useCases">;
  };
  /** Ends the stage, once an admin has decided which machine keeps the identity. */
  readonly onSettled: (end: StageEnd) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Creates the feature that detects and resolves another machine with this node's identity. */
export function createMemberIdentity(
  components: MemberIdentityComponents,
  options: { readonly self: NodeId; readonly dataDir: string; readonly startedAtMs: number },
): IdentityFeature {
  const { apiUrls, core, logger, onSettled, trust } = components;
  const { dataDir, self, startedAtMs } = options;
  const suspendPins = (others: readonly NodeMachine[]) => {
    core()
      .pins.suspend(duplicateIdentityError(others))
      .catch((error: unknown) => logger.error({ error }, "Could not make the pins of this node safe"));
  };
  return createIdentity(
    {
      ...components,
      mesh: () => core().documents.mesh,
      now: () => trust.now(),
      describe: () => ({
        hostName: hostname(),
        urls: [...apiUrls()].slice(0, 16),
        startedAt: new Date(startedAtMs).toISOString(),
      }),
      ask: (url, question, signal) => askUnverified(url, SIGN_OF_LIFE, { ...question }, signal),
      isSigned: (signature, digest, name) =>
        signedBy(core().security.useCases, { verb: "revoke", resource: "nodes", name })(signature, digest),
      confirm: (password, context) => core().security.confirm(password, context),
      onContested(others) {
        suspendPins(others);
        const hostNames = others.map(({ hostName }) => hostName);
        core()
          .events.of(manifests.identity)
          .emit("security.identity.duplicated", { node: self, data: { hostNames } });
      },
      // Each node logs this itself, from the proof: gossip from two machines with one identity is unreliable.
      onFound({ machines, node }) {
        if (node === self) return;
        const hostNames = machines.map(({ hostName }) => hostName);
        core()
          .events.of(manifests.identity)
          .emit("security.identity.duplicated", { node, data: { hostNames } });
      },
      onSettled(outcome) {
        if (outcome === "kept") onSettled({ kind: "again" });
        else
          void noteDismissal(components, dataDir).then(() =>
            onSettled({ kind: "gone", reason: "dismissed" }),
          );
      },
    },
    { self, contestPath: join(dataDir, IDENTITY_CONTEST) },
  );
}

/** Records on the disk that this machine must wipe its identity, retrying until that works. Its pins stay suspended. */
export async function noteDismissal(
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  dataDir: string,
): Promise<void> {
  for (;;) {
    try {
      await markForgetting(dataDir);
      return;
    } catch (error) {
      logger.error(
        { error },
        "This machine has to forget its identity and cannot write that down: trying again",
      );
      await sleep(clock, RETRY_MS);
    }
  }
}

/** The error for pin requests while several machines have this node's identity. */
export function duplicateIdentityError(others: readonly NodeMachine[]): MeshError {
  const where = others.flatMap(({ urls }) => urls.slice(0, 1)).join(", ");
  return new MeshError(
    "FAILED_PRECONDITION",
    `Another machine${where === "" ? "" : ` (${where})`} has the identity of this node, as after its memory card was copied. ` +
      "The outputs of both are in their safe states until an admin decides in the web UI which of them stays this node.",
  );
}
