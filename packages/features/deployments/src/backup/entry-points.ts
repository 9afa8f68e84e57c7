// The procedures and steps for backups of volumes and objects. They load the rest when they are first used.
import type { Feature } from "@pi-controller/feature";
import {
  asStepFailure,
  oneOf,
  type StepAction,
  type StepContext,
  stepAction,
} from "@pi-controller/operations";
import { implement } from "@pi-controller/procedures";
import { Subscriptions } from "@pi-controller/runtime";
import type * as z from "zod";
import {
  backUpData,
  DATA_RIGHT,
  findDataBackups,
  listDataBackups,
  restoreData,
  setDataBackupPolicy,
} from "../contract/backups.ts";
import type { DeploymentsComponents } from "../ports.ts";
import type { BackupService } from "./backup-service.ts";
import { LOAN_QUESTION, steps } from "./steps.ts";

export function backupEntryPoints(
  { calls, operations, repositories }: Pick<DeploymentsComponents, "calls" | "operations" | "repositories">,
  load: () => Promise<BackupService>,
): Required<Pick<Feature, "actions" | "procedures" | "services">> {
  const action = <Input extends z.ZodObject>(
    step: { readonly name: string; readonly input: Input },
    run: (work: BackupService["work"], input: z.infer<Input>, context: StepContext) => Promise<void>,
  ): StepAction =>
    stepAction({
      ...step,
      isCoveredBy: oneOf(DATA_RIGHT),
      async run(input, context) {
        try {
          await run((await load()).work, input, context);
        } catch (error) {
          throw asStepFailure(error);
        }
      },
    });
  const subscriptions = new Subscriptions();
  return {
    procedures: [
      implement(listDataBackups, async ({ id }, call) => (await load()).api.list(id, call)),
      implement(backUpData, async (input, call) => (await load()).api.backUp(input, call)),
      implement(restoreData, async (input, call) => (await load()).api.restore(input, call)),
      implement(setDataBackupPolicy, async (input, call) => (await load()).api.setPolicy(input, call)),
      implement(findDataBackups, async ({ password, ...input }, call) =>
        password === undefined
          ? (await load()).api.find(input)
          : calls.call(
              findDataBackups,
              { ...input, kitKey: await repositories.keyOfPassword(password, call) },
              call,
            ),
      ),
    ],
    actions: [
      action(steps.backUp, (work, { name, ...options }, { signal }) =>
        work.backUp(name, { ...options, signal }),
      ),
      action(steps.restoreObjects, (work, input, context) => work.restoreObjects(input, context)),
      action(steps.restoreVolumes, (work, input, context) => work.restoreVolumes(input, context)),
      action(steps.mountVolumes, (work, input, { signal }) => work.mountVolumes(input, signal)),
    ],
    services: [
      {
        name: "loans of deployments' backups",
        start: async () =>
          subscriptions.add(
            operations.handle(LOAN_QUESTION, async (payload, from) =>
              (await load()).work.lend(payload, from),
            ),
          ),
        stop: async () => subscriptions.end(),
      },
    ],
  };
}
