import { join } from "node:path";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { Vault } from "@pi-controller/feature/state";
import { implement } from "@pi-controller/procedures";
import { implementUpload } from "@pi-controller/procedures/upload";
import { backgroundService, Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import { uploadJobFile } from "./contract/attachments.ts";
import { InputFiles } from "./files/input-files.ts";
import { type OutputFilesComponents, outputFileProcedures } from "./files/output-files.ts";
import { DepositStore, type DepositStoreComponents } from "./secrets/deposit-store.ts";
import { JobSecrets, type JobSecretsComponents } from "./secrets/job-secrets.ts";
import { admitLock, depositSecrets, offerMethod, shareMethod } from "./secrets/messages.ts";
import type { Resharing, ResharingComponents } from "./secrets/resharing.ts";
import { standingJobsCollection } from "./standing-collection.ts";

/** The first delay gives a new job or member time to reach the other nodes. */
const RESHARE = { initialMs: 3_000, maximumMs: 60_000, jitterFraction: 0.2 } as const;

export interface AttachmentPorts
  extends Pick<JobSecretsComponents, "lockHolder" | "matches">,
    Pick<DepositStoreComponents, "hasFinished">,
    Pick<ResharingComponents, "standingSecrets">,
    Pick<OutputFilesComponents, "outputFiles"> {
  readonly vault: Vault;
  /** Whether a job that this node knows still names this hash, as the digest of its secrets or as an input file. */
  readonly isNeeded: (sha256: string) => boolean;
}

export interface JobAttachments
  extends Required<Pick<Feature, "downloads" | "procedures" | "services" | "uploads">> {
  readonly secrets: Pick<JobSecrets, "admit" | "distribute" | "obtain">;
  readonly deposits: Pick<DepositStore, "get" | "getIfIntact" | "isEmpty" | "observe">;
  readonly inputs: Pick<InputFiles, "add" | "fetch">;
}

/**
 * Assembles the handling of jobs' secrets and files.
 *
 * @param directory where it creates its own directories, on first use
 */
export function jobAttachments(
  context: Pick<
    FeatureContext,
    "calls" | "clock" | "documents" | "files" | "logger" | "network" | "nodes" | "now" | "random" | "trust"
  >,
  ports: AttachmentPorts,
  directory: string,
): JobAttachments {
  const components = { ...context, ...ports };
  const store = new DepositStore(components, join(directory, "secrets"));
  const secrets = new JobSecrets({ ...components, store });
  const inputs = new InputFiles(components, join(directory, "inputs"));
  const outputs = outputFileProcedures(components);
  const keeper = backgroundService("job secret storage", (subscriptions) =>
    subscriptions.add(context.network.handle(shareMethod.name, (request) => secrets.answer(request))),
  );
  return {
    secrets,
    deposits: store,
    inputs,
    procedures: [
      implement(depositSecrets, ({ deposit }) => store.add(deposit)),
      implement(admitLock, ({ digest, lock }) => store.admit(digest, lock)),
      ...outputs.procedures,
    ],
    uploads: [
      implementUpload(uploadJobFile, ({ fileName, sha256 }, file) => inputs.add(fileName, file, sha256)),
    ],
    downloads: outputs.downloads,
    services: [store, keeper, resharingService({ ...components, store }), inputs],
  };
}

/** Runs `Resharing` when members or jobs change. A node without secrets neither loads it nor has a timer. */
function resharingService(
  components: ResharingComponents &
    Pick<FeatureContext, "clock" | "documents" | "logger" | "random"> & { readonly store: DepositStore },
): Service {
  const { documents, network, store, trust } = components;
  const subscriptions = new Subscriptions();
  let loading: Promise<Resharing> | undefined;
  const load = () =>
    (loading ??= import("./secrets/resharing.ts").then((module) => new module.Resharing(components)));
  const reconciler: Reconciler = new Reconciler(components, {
    async pass() {
      if (!(await (await load()).offerAll())) reconciler.retryLater();
    },
    failureMessage: "Could not share the secrets of jobs with new keepers",
    debounceMs: RESHARE.initialMs,
    retry: RESHARE,
  });
  const trigger = (): void => {
    if (!store.isEmpty) reconciler.trigger();
  };
  return {
    name: "new keepers of job secrets",
    async start() {
      subscriptions.add(
        trust.observe(trigger),
        documents.mesh.collection(standingJobsCollection).observe(trigger),
        network.handle(offerMethod.name, async (request) => (await load()).answer(request).finally(trigger)),
      );
      trigger();
    },
    async stop() {
      subscriptions.end();
      reconciler.stop();
      await reconciler.settled();
    },
  };
}
