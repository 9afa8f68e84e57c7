// The Compose apps of a home file. As in `pictl apps up`, a setting that is left out keeps its value.

import { parseWeb, SLOW_CALL, WEB_FORM, webText } from "@pi-controller/apps/cli";
import {
  type AppRequest,
  type AppView,
  appRequestSchema,
  backupPolicySchema,
  deleteApp,
  deployApp,
  getApp,
  listApps,
} from "@pi-controller/apps/contract";
import { type Caller, PASSWORD_VARIABLE } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import { finishOperation } from "./finish-operation.ts";
import type { Section } from "./section.ts";

const { labels, name, node, profiles, waitSeconds } = appRequestSchema.shape;
const { everyHours, keep, keeper } = backupPolicySchema.shape;

const homeAppSchema = z.strictObject({
  name,
  compose: z
    .array(z.string().min(1))
    .min(1)
    .max(8)
    .optional()
    .describe(
      "Its Compose files or their folder, relative to this file. If left out, the app keeps its files",
    ),
  profiles,
  node,
  labels,
  web: z
    .string()
    .refine((text) => parseWeb(text) !== undefined, WEB_FORM)
    .optional()
    .describe("The service and port that the app's name leads to, such as web:8080, or none"),
  backups: z.boolean().optional().describe("Whether the app is backed up"),
  backupNode: keeper.optional(),
  backupEveryHours: everyHours.optional().describe("The time between backups"),
  backupKeep: keep.optional(),
  waitSeconds,
});

export type HomeApp = z.infer<typeof homeAppSchema> & {
  /** The files that `compose` refers to, once the plan has read them. */
  readonly project?: Pick<AppRequest, "composeFiles" | "files" | "folder">;
};

export const apps: Section<HomeApp> = {
  key: "apps",
  noun: "app",
  schema: homeAppSchema,
  async load(mesh) {
    // A login may be limited to the other sections.
    const names = (await ifAllowed(appNames(mesh))) ?? [];
    return Promise.all(names.map(async (each) => settingsOf(await mesh.call(getApp, { name: each }))));
  },
  async save(mesh, app, _before, { env, terminal }) {
    const password = env[PASSWORD_VARIABLE] || undefined;
    await finishOperation(
      await mesh.call(deployApp, { ...requestOf(app), password }, SLOW_CALL),
      mesh,
      terminal,
    );
  },
  async remove(mesh, { name: removed }, { terminal }) {
    await finishOperation(await mesh.call(deleteApp, { name: removed }, SLOW_CALL), mesh, terminal);
  },
};

/** Apps in clusters have files of their own, and are left out. */
export async function appNames(mesh: Caller): Promise<string[]> {
  const { items } = await mesh.call(listApps, {});
  return items.filter(({ kind }) => kind === "compose").map((app) => app.name);
}

/** An app as an export shows it: without files, and so without secrets. */
export function settingsOf(app: AppView): HomeApp {
  const { backup, instances } = app;
  const placement =
    app.labels === null ? instances[0] && { node: instances[0].node } : { labels: app.labels };
  const backups = backup && {
    ...(backup.isAutomatic !== true && { backupNode: backup.keeper }),
    backupEveryHours: backup.everyHours,
    backupKeep: backup.keep,
  };
  return { name: app.name, ...placement, web: webText(app.web), ...(backups ?? { backups: false }) };
}

export function requestOf(app: HomeApp): AppRequest {
  const policy = { keeper: app.backupNode, everyHours: app.backupEveryHours, keep: app.backupKeep };
  const hasPolicy = app.backups === true || Object.values(policy).some((value) => value !== undefined);
  if (app.backups === false && hasPolicy)
    throw new MeshError("INVALID_ARGUMENT", "backups is off, so the other backup settings must be left out");
  return {
    name: app.name,
    ...app.project,
    profiles: app.profiles,
    node: app.node,
    labels: app.labels,
    web: app.web === undefined ? undefined : parseWeb(app.web),
    backup: hasPolicy ? policy : app.backups === false ? null : undefined,
    waitSeconds: app.waitSeconds,
  };
}
