import type { KnownNodes, SignedRecordSource } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { afterLoading } from "@pi-controller/feature/state";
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
import { IdentityConflictMonitor, type IdentityConflictMonitorComponents } from "./conflict-monitor.ts";
import { keepMachine } from "./contract/index.ts";
import { DuplicateRegistry, type DuplicateRegistryComponents } from "./duplicate-registry.ts";
import { type DuplicateWatchComponents, duplicateWatch } from "./duplicate-watch.ts";
import { ownRun } from "./own-run.ts";
import { duplicateProblem } from "./problems.ts";
import { isAskedBy } from "./sign-of-life.ts";

export interface IdentityComponents
  extends Pick<IdentityConflictMonitorComponents, "ask" | "contestFile" | "onContested" | "onSettled">,
    Pick<DuplicateWatchComponents, "introduction">,
    DuplicateRegistryComponents {
  readonly nodes: Pick<KnownNodes, "all" | "nameOf">;
  readonly signer: SelfReportSigner;
  /** Describes this machine to the admin who has to choose. */
  readonly describe: () => Omit<NodeMachine, "run">;
  /** Checks the calling user's password. @throws MeshError UNAUTHENTICATED */
  readonly confirm: (password: string, context: CallContext) => Promise<void>;
}

export interface Identity {
  /** Runs at the start of each connection. */
  readonly introduction: Introduction;
  /** Registers the request handler. Call it before the network starts. */
  serve(network: Pick<Network, "handle" | "request">): void;
  /** The id of this run. A peer that announces this node with another id runs on another machine. */
  readonly run: string;
  /** Whether a conflict with another machine was still undecided when this peer started. */
  wasContested(): Promise<boolean>;
  problems(): readonly Problem[];
  /** The machines that share a node's identity; empty if there is no conflict. */
  machinesOf(node: NodeId): readonly NodeMachine[];
  /** Checks a claim, heard over mDNS, that the machine at these URLs has this node's identity. */
  meet(urls: readonly string[]): void;
  /** Answers another machine with this identity. @throws MeshError UNAUTHENTICATED when the question is not signed by this node */
  answer(question: SignOfLifeQuestion): SignOfLifeAnswer;
  readonly procedures: readonly Implementation[];
  readonly services: readonly Service[];
  readonly signedRecords: readonly SignedRecordSource[];
}

/** Detects when several machines run as one node, and lets an admin decide which of them keeps the identity. */
export function createIdentity(
  components: IdentityComponents,
  options: { readonly self: NodeId; readonly runId: string },
): Identity {
  const { confirm, contestFile, describe, nodes, signer } = components;
  const run = ownRun(options.self, signer, describe, options.runId);
  const duplicates = new DuplicateRegistry(components);
  const watch = duplicateWatch({ ...components, duplicates, run });
  const conflictMonitor = new IdentityConflictMonitor({ ...components, duplicates, run });
  return {
    introduction: watch,
    serve: (network) => watch.serve(network),
    run: run.id,
    wasContested: () => conflictMonitor.wasContested(),
    problems: () =>
      duplicates
        .all()
        .filter(({ node }) => nodes.all().includes(node))
        .map((each) => duplicateProblem(each, nodes.nameOf(each.node))),
    machinesOf: (node) => duplicates.of(node)?.machines ?? [],
    meet: (urls) => void conflictMonitor.meet(urls),
    answer(question) {
      if (!isAskedBy(signer, options.self, question)) {
        throw new MeshError("UNAUTHENTICATED", "The request is not signed with this node's key");
      }
      return {
        // Under another run id, the kept machine would take this one for a new copy.
        sign: run.answer(question.challenge, conflictMonitor.dismissedRun()),
        dismissals: duplicates.dismissalsOf(options.self).slice(-MAX_DISMISSALS),
      };
    },
    procedures: [
      implement(keepMachine, async ({ id, password, run: kept }, context) => {
        await confirm(password, context);
        await duplicates.keep(id, kept, context);
      }),
    ],
    services: [duplicates, watch, afterLoading([contestFile], conflictMonitor)],
    signedRecords: [duplicates.decisions],
  };
}

/** How many of the latest decisions about this node an answer includes. */
const MAX_DISMISSALS = 16;
