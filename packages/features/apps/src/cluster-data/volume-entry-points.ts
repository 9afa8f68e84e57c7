// The procedures, steps and services for the backups of volumes. They load the rest when it is first needed.
import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { Finding } from "@pi-controller/feature/problems";
import {
  asStepFailure,
  oneOf,
  type StepAction,
  type StepContext,
  stepAction,
} from "@pi-controller/operations";
import { implement } from "@pi-controller/procedures";
import { backgroundService, Reconciler, type Service } from "@pi-controller/runtime";
import type * as z from "zod";
import type { Keeper } from "../backup/keeper.ts";
import type { AppsComponents } from "../components.ts";
import * as api from "../contract/index.ts";
import type { OwnVolumes } from "./own-volumes.ts";
import type { DataBackups } from "./port.ts";
import {
  backUpStep,
  deleteVolumeBackupsHere,
  LOAN_QUESTION,
  restoreStep,
  scanVolumesHere,
  volumesCollection,
} from "./volume-messages.ts";

interface Loaders {
  readonly loadBackups: () => Promise<DataBackups>;
  readonly loadKeeper: () => Promise<Keeper>;
}

export interface VolumeEntryPoints extends Required<Pick<Feature, "actions" | "procedures" | "services">> {
  readonly findings: () => readonly Finding[];
}

export function volumeEntryPoints(
  components: AppsComponents,
  { loadBackups, loadKeeper }: Loaders,
): VolumeEntryPoints {
  const { calls, nodes, operations, ports } = components;
  const own = new LazyService("backups of volumes", async () => {
    const { OwnVolumes } = await import("./own-volumes.ts");
    return new OwnVolumes({ ...components, loadBackups });
  });
  const requests = async () => new (await import("./volume-requests.ts")).VolumeRequests(components);
  const kept = () => import("./kept-volumes.ts");
  const asKeeper = async () => ({ ...components, keeper: await loadKeeper() });
  const loans = backgroundService("loans of volumes' backups", (subscriptions) =>
    subscriptions.add(
      operations.handle(LOAN_QUESTION, async (_, from) => (await kept()).lendVolume(await asKeeper(), from)),
    ),
  );
  return {
    procedures: [
      implement(api.listVolumes, async (_, call) => (await requests()).list(call)),
      implement(api.listVolumeBackups, async ({ name }) => (await requests()).backups(name)),
      implement(api.backUpVolume, async (input, call) => (await requests()).backUp(input, call)),
      implement(api.restoreVolume, async (input, call) => (await requests()).restore(input, call)),
      implement(api.deleteVolumeBackups, async (input, call) =>
        (await requests()).deleteBackups(input, call),
      ),
      implement(api.findVolumeBackups, async ({ password, ...input }, call) => {
        if (password !== undefined) {
          const kitKey = await ports.backups.keyOfPassword(password, call);
          return calls.call(api.findVolumeBackups, { ...input, kitKey }, call);
        }
        await (await kept()).adoptVolumes(await asKeeper(), input);
        return (await requests()).listWith();
      }),
      implement(scanVolumesHere, async () => ({
        items: (await (await own.load()).scan()).map(({ pods: _pods, ...volume }) => volume),
      })),
      implement(deleteVolumeBackupsHere, async (input) =>
        (await kept()).deleteKeptVolume(await asKeeper(), input),
      ),
    ],
    actions: [
      action(backUpStep, async ({ name, ...options }, { signal }) =>
        (await own.load()).backUp(name, { ...options, signal }),
      ),
      action(restoreStep, async (input, { ask, signal }) => {
        const { into, keeper, name, restoreId, snapshot } = input;
        const loan = await (keeper === nodes.self
          ? (await kept()).lendVolume(await asKeeper(), { steps: [{ action: restoreStep.name, input }] })
          : ask(keeper, LOAN_QUESTION, null));
        await (await loadBackups()).restore(
          { name, keeper, loan, snapshot },
          { volume: into, restoreId },
          signal,
        );
      }),
    ],
    services: [own, loans, clusterWatch(components, own)],
    findings: () =>
      own.loaded?.findings() ??
      (ports.clusters.clusterOf(nodes.self) === undefined ? [] : [{ undecided: "app backup volume *" }]),
  };
}

function action<Input extends z.ZodObject>(
  step: { readonly name: string; readonly input: Input },
  run: (input: z.infer<Input>, context: StepContext) => Promise<void>,
): StepAction {
  return stepAction({
    ...step,
    isCoveredBy: oneOf(api.VOLUME_RIGHT),
    run: (input, context) =>
      run(input, context).catch((error: unknown) => {
        throw asStepFailure(error);
      }),
  });
}

/** A node that is in no cluster loads nothing. */
function clusterWatch(components: AppsComponents, own: LazyService<OwnVolumes>): Service {
  const { documents, nodes, ports } = components;
  return backgroundService("volume watch", (subscriptions) => {
    const passes = new Reconciler(components, {
      async pass() {
        const isNeeded =
          own.loaded !== undefined ||
          ports.clusters.clusterOf(nodes.self) !== undefined ||
          documents.own.collection(volumesCollection).all().length > 0;
        if (isNeeded) await (await own.load()).follow();
      },
      failureMessage: "Could not schedule the backups of volumes",
    });
    subscriptions.add(
      () => passes.stop(),
      ports.clusters.observeOwn(() => passes.trigger()),
    );
    passes.trigger();
  });
}
