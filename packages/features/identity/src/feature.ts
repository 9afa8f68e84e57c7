import type { Introduction, Network, SelfReportSigner } from "@pi-controller/mesh";
import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import {
  MeshError,
  type NodeId,
  type NodeMachine,
  type SignOfLifeAnswer,
  type SignOfLifeQuestion,
} from "@pi-controller/schema";
import { keepMachine } from "./contract/index.ts";
import { type DuplicateWatchComponents, duplicateWatch } from "./duplicate-watch.ts";
import { Duplicates, type DuplicatesComponents } from "./duplicates.ts";
import { OwnIdentity, type OwnIdentityComponents } from "./own-identity.ts";
import { ownRun } from "./own-run.ts";
import { isAskedBy } from "./sign-of-life.ts";

export interface IdentityComponents
  extends Pick<OwnIdentityComponents, "ask" | "onContested" | "onSettled">,
    Pick<DuplicateWatchComponents, "introduction">,
    DuplicatesComponents {
  readonly signer: SelfReportSigner;
  /** This machine, for people. */
  readonly describe: () => Omit<NodeMachine, "run">;
  /** Whether it is the user who asks. @throws MeshError UNAUTHENTICATED */
  readonly confirm: (password: string, context: CallContext) => Promise<void>;
}

export interface IdentityFeature {
  /** For the network to begin each connection with. */
  readonly introduction: Introduction;
  /** To be called before the network starts. */
  serve(network: Network): void;
  /** Names this run of the peer: a peer that announces another one runs on another machine. */
  readonly run: string;
  /** Whether it has been in doubt since before this start which machine is this node. */
  readonly isContested: boolean;
  /** The machines that run as a node; none where it is one, as it should be. */
  machinesOf(node: NodeId): readonly NodeMachine[];
  /** Somebody nearby says to be this node. */
  meet(urls: readonly string[]): void;
  /** @throws MeshError UNAUTHENTICATED when the question is not signed by this node */
  answer(question: SignOfLifeQuestion): SignOfLifeAnswer;
  readonly procedures: readonly Implementation[];
  readonly services: readonly Service[];
}

/** Notices when several machines run as one node, and lets an admin decide which of them stays it. */
export function createIdentity(
  components: IdentityComponents,
  options: { readonly self: NodeId; readonly contestPath: string },
): IdentityFeature {
  const { confirm, describe, signer } = components;
  const run = ownRun(options.self, signer, describe);
  const duplicates = new Duplicates(components);
  const watch = duplicateWatch({ ...components, duplicates, run });
  const own = new OwnIdentity({ ...components, duplicates, run }, options.contestPath);
  return {
    introduction: watch,
    serve: (network) => watch.serve(network),
    run: run.id,
    isContested: own.wasContested,
    machinesOf: (node) => duplicates.of(node)?.machines ?? [],
    meet: (urls) => void own.meet(urls),
    answer(question) {
      if (!isAskedBy(signer, options.self, question)) {
        throw new MeshError("UNAUTHENTICATED", "Only machines with the identity of this node are answered");
      }
      return {
        sign: run.answer(question.challenge),
        dismissals: duplicates.dismissalsOf(options.self).slice(-MAX_TOLD),
      };
    },
    procedures: [
      implement(keepMachine, async ({ id, password, run: kept }, context) => {
        await confirm(password, context);
        await duplicates.keep(id, kept, (digest, validForMs) => context.signIntent(digest, validForMs));
      }),
    ],
    services: [duplicates, watch, own],
  };
}

/** How many of the latest decisions about this node an answer includes. */
const MAX_TOLD = 16;
