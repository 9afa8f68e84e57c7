import { isDeepStrictEqual } from "node:util";
import { type Caller, plainText } from "@pi-controller/cli-kit";
import { listDevices, type NewDevice } from "@pi-controller/devices/contract";
import { outputsOf, type RuleSpec } from "@pi-controller/rules/contract";
import { localTimeZone } from "@pi-controller/runtime";
import type { ViewSpec } from "@pi-controller/views/contract";
import { shownDevices } from "@pi-controller/views/items";
import { apps } from "./apps.ts";
import { type DeclaredItem, location, locationOf, nodes, timeZone, views } from "./declared.ts";
import { planApps } from "./plan-apps.ts";
import { previewed } from "./preview.ts";
import type { Place, Problems } from "./problems.ts";
import type { FileItem, HomeFile } from "./read-home.ts";
import { type Item, isSingle, type Section } from "./section.ts";
import type { Save, SectionPlan } from "./section-plan.ts";
import { devices, isSequence, jobs, rules, sections } from "./sections.ts";

export interface Plan {
  /** Set if the file changes the mesh's time zone. */
  readonly timeZone?: { readonly before: string | undefined; readonly after: string } | undefined;
  /** Set if the file changes the mesh's location. */
  readonly location?: string | undefined;
  of<Spec extends Item>(section: Section<Spec>): SectionPlan<Spec>;
}

const NOTHING: SectionPlan = { saves: [], deletions: [], unchanged: [], others: [] };
const MAX_VALUE_LENGTH = 60;

export interface PlanOptions {
  readonly prune: boolean;
  readonly meshTimeZone: string | undefined;
  readonly problems: Problems;
  /** It has the values of secrets. */
  readonly env: NodeJS.ProcessEnv;
}

/** Compares a file with the mesh. */
export async function makePlan(
  mesh: Caller,
  { listsRules, sections: file }: HomeFile,
  { env, meshTimeZone, problems, prune }: PlanOptions,
): Promise<Plan> {
  const ofTimeZone = await planTimeZone({ env, mesh, problems }, file.get(timeZone));
  const newZone = ofTimeZone.saves[0]?.spec.fields["timeZone"] as string | undefined;
  const zones = { before: meshTimeZone, after: newZone ?? meshTimeZone };
  const plans = new Map<Section, SectionPlan>();
  // Rules refer to devices, even if the file has none.
  const hasRules = (file.get(rules) ?? []).length > 0;
  const prunesSequences = prune && file.has(devices) && !file.has(rules) && (await hasSequences(mesh));
  const isNeeded = (section: Section) =>
    (hasRules && section === devices) || file.has(section) || (section === rules && prunesSequences);
  const isListed = (section: Section, item: Item): boolean =>
    isSequence(item) ? file.has(devices) : section === rules ? listsRules : file.has(section);
  const of = <Spec extends Item>(section: Section<Spec>) =>
    (plans.get(section) ?? NOTHING) as SectionPlan<Spec>;
  for (const section of sections.filter((each) => each !== apps && each !== timeZone && isNeeded(each))) {
    const current = afterZoneChange(section, await section.load(mesh), zones, file.get(section));
    const wanted = withTimeZones(section, file.get(section) ?? [], { current, meshZone: zones.after });
    const unfinished = current.length === 0 ? [] : ((await section.unfinished?.(mesh)) ?? []);
    const displaced = section === rules ? displacedRules(current as readonly RuleSpec[], of(devices)) : [];
    const reduced =
      section === views
        ? viewsWith(deletedDevices({ of }), current as readonly DeclaredItem<ViewSpec>[])
        : [];
    const lacksSome = current.some(({ name }) => !wanted.some(({ spec }) => spec.name === name));
    const managed = lacksSome ? ((await section.managed?.(mesh)) ?? []) : [];
    const isPrunable = ({ name }: Item) => section.remove !== undefined && !managed.includes(name);
    const plan = compare(current, section.inOrderOfSaving?.(wanted) ?? wanted, {
      env,
      prunes: (item) => prune && isListed(section, item) && isPrunable(item),
      section,
      unfinished: [...unfinished, ...displaced, ...reduced],
    });
    plans.set(section, { ...plan, prunable: plan.others.filter(isPrunable).length });
  }
  const appItems = file.get(apps);
  if (appItems !== undefined) plans.set(apps, await planApps({ mesh, problems }, appItems, prune));
  const names = [...plans.values()].flatMap(({ saves }) => saves.map(({ spec }) => spec.name));
  const labels = of(nodes).saves.flatMap(({ spec }) => Object.entries(spec.fields.labels));
  const saved = [...names, ...labels.map((label) => label.join("="))];
  for (const [section, plan] of plans)
    if (section.preview !== undefined)
      plans.set(section, await previewed({ env, mesh, problems, saved }, section, plan));
  plans.set(timeZone, ofTimeZone);
  return {
    timeZone: newZone === undefined ? undefined : { before: meshTimeZone, after: newZone },
    location: locationOf(of(location).saves[0]?.spec),
    of,
  };
}

/** It is planned before the other sections, because their items depend on it. @throws UsageError for an unknown zone */
async function planTimeZone(
  components: Pick<PlanOptions, "env" | "problems"> & { readonly mesh: Caller },
  wanted: readonly FileItem[] | undefined,
): Promise<SectionPlan<DeclaredItem>> {
  const { env, mesh, problems } = components;
  const current = wanted === undefined ? [] : await timeZone.load(mesh);
  const compared = compare(current, wanted ?? [], {
    env,
    prunes: () => false,
    section: timeZone,
    unfinished: [],
  });
  const plan = await previewed({ ...components, saved: [] }, timeZone, compared);
  problems.throwIfAny();
  return plan as SectionPlan<DeclaredItem>;
}

async function hasSequences(mesh: Caller): Promise<boolean> {
  return (await mesh.call(listDevices, {})).items.some(isSequence);
}

/** The names of the rules with an output that moves to another node. Saving them again makes them follow it. */
function displacedRules(current: readonly RuleSpec[], { saves }: SectionPlan<NewDevice>): string[] {
  const moved = saves.filter(({ before, spec }) => before !== undefined && before.node !== spec.node);
  return current
    .filter((rule) => moved.some(({ spec }) => outputsOf(rule).includes(spec.name)))
    .map(({ name }) => name);
}

/** The names of the devices that a plan deletes, including sequences. */
export function deletedDevices(plan: Pick<Plan, "of">): string[] {
  return [...plan.of(devices).deletions, ...plan.of(rules).deletions.filter(isSequence)].map(
    ({ name }) => name,
  );
}

/** The rules or templates of the file to check. One that was broken before must not stop an export from being applied, unless what it uses may change. */
export function itemsToCheck<Spec extends Item>(
  plan: Plan,
  section: Section<Spec>,
): readonly FileItem<Spec>[] {
  const { saves, unchanged } = plan.of(section);
  const changes = [
    plan.of(devices).saves,
    deletedDevices(plan),
    plan.of(jobs).saves,
    plan.of(jobs).deletions,
  ];
  return changes.some(({ length }) => length > 0) ? [...saves, ...unchanged] : saves;
}

/** A view loses a deleted device, so it must be saved again if the file still has that name in it. */
function viewsWith(deleted: readonly string[], current: readonly DeclaredItem<ViewSpec>[]): string[] {
  return current
    .filter(({ fields }) => shownDevices(fields.items).some((name) => deleted.includes(name)))
    .map(({ name }) => name);
}

/**
 * The mesh's items as they will be once its time zone is set, which comes before their saves. Only the nodes know which items
 * follow, so one that the file puts into the new zone counts as staying behind, and is saved.
 */
export function afterZoneChange(
  section: Section,
  items: readonly Item[],
  { after, before = "UTC" }: Readonly<Record<"after" | "before", string | undefined>>,
  inFile: readonly FileItem[] = [],
): readonly Item[] {
  if (after === undefined || after === before) return items;
  const namesNewZone = ({ name }: Item): boolean =>
    inFile.some(({ spec }) => spec.name === name && section.timeZoneOf?.(spec) === after);
  return items.map((item) =>
    section.timeZoneOf?.(item) === before && !namesNewZone(item)
      ? (section.inTimeZone?.(item, after) ?? item)
      : item,
  );
}

/** An item that names no time zone keeps the one that it has in the mesh. */
function withTimeZones(
  section: Section,
  items: readonly FileItem[],
  { current, meshZone }: { readonly current: readonly Item[]; readonly meshZone: string | undefined },
): FileItem[] {
  const defaultTimeZone = meshZone ?? localTimeZone();
  const zones = new Map(current.map((spec) => [spec.name, section.timeZoneOf?.(spec)]));
  return items.map((item) => ({
    ...item,
    ...(meshZone !== undefined && { request: item.spec }),
    spec: section.withTimeZone?.(item.spec, zones.get(item.spec.name) ?? defaultTimeZone) ?? item.spec,
  }));
}

function compare(
  current: readonly Item[],
  wanted: readonly FileItem[],
  {
    env,
    prunes,
    section,
    unfinished,
  }: {
    readonly env: NodeJS.ProcessEnv;
    readonly section: Section;
    readonly prunes: (item: Item) => boolean;
    readonly unfinished: readonly string[];
  },
): SectionPlan {
  const byName = new Map(current.map((item) => [item.name, item]));
  const items = wanted.map((item) => ({ ...item, before: byName.get(item.spec.name) }));
  const wantedNames = new Set(wanted.map(({ spec }) => spec.name));
  const missing = current.filter(({ name }) => !wantedNames.has(name));
  const isSame = ({ before, spec }: Save): boolean =>
    before !== undefined &&
    (isDeepStrictEqual(before, spec) || section.satisfies?.(before, spec) === true) &&
    !unfinished.includes(spec.name);
  const differing = items.filter((item) => !isSame(item));
  const obstacleOf = ({ before, spec }: Save) => section.obstacle?.(spec, before, env);
  return {
    saves: differing.filter((save) => obstacleOf(save) === undefined),
    skipped: differing
      .filter((save) => obstacleOf(save) !== undefined)
      .map((save) => ({
        sentence: `A file cannot ${actionOf(section, save)}. ${obstacleOf(save)}`,
        isMissing: save.before === undefined,
      })),
    unchanged: items.filter(isSame),
    deletions: missing.filter(prunes),
    others: missing.filter((item) => !prunes(item)),
  };
}

/** The items of a section once the plan has been carried out, each with its place in the file if it has one. */
export function resultOf<Spec extends Item>({
  others,
  saves,
  unchanged,
}: SectionPlan<Spec>): { spec: Spec; place?: Place }[] {
  return [
    ...others.map((spec) => ({ spec })),
    ...[...unchanged, ...saves].map((item) => ({ spec: item.spec, place: item })),
  ];
}

/** Such as `create device pump`. */
export function actionOf(section: Section, { before, label }: Save): string {
  if (isSingle(section)) return `set the ${section.noun}`;
  return `${before === undefined ? "create" : "update"} ${label}`;
}

/** One line for each change. @param nodeNames by id */
export function planText(plan: Plan, nodeNames: ReadonlyMap<string, string>, env: NodeJS.ProcessEnv): string {
  const withNames = (text: string): string =>
    [...nodeNames].reduce((result, [id, name]) => result.replaceAll(id, name), text);
  const show = (value: unknown): string => {
    const text = typeof value === "string" ? value : (JSON.stringify(value) ?? "(none)");
    const named = withNames(text);
    return named.length > MAX_VALUE_LENGTH ? `${named.slice(0, MAX_VALUE_LENGTH)}...` : named;
  };
  const lines = sections.flatMap((section) => {
    const { deletions, saves } = plan.of(section);
    const zoneText = (spec: Item): string => {
      const timeZone = section.timeZoneOf?.(spec);
      return timeZone === undefined ? "" : ` (${timeZone})`;
    };
    return [
      ...deletions.map(
        (item) => `delete ${isSequence(item) ? "sequence" : section.noun} ${withNames(item.name)}`,
      ),
      ...saves.flatMap((save) => {
        const { before, details, spec } = save;
        return [
          `${actionOf(section, save)}${zoneText(spec)}`,
          ...((details ?? section.details?.(spec, before, env))?.map((line) => `  ${withNames(line)}`) ??
            (before === undefined ? [] : differences(before, spec, "", show))),
        ];
      }),
    ];
  });
  return lines.map((line) => `${plainText(line)}\n`).join("");
}

function differences(
  before: unknown,
  after: unknown,
  path: string,
  show: (value: unknown) => string,
): string[] {
  if (isDeepStrictEqual(before, after)) return [];
  // Plans end up in the logs of CI systems.
  if (path === "script" || path.startsWith("env.")) return [`  ${path}: changed`];
  if (!isObject(before) || !isObject(after)) return [`  ${path}: ${show(before)} -> ${show(after)}`];
  return Object.keys({ ...before, ...after }).flatMap((key) =>
    differences(before[key], after[key], path === "" ? key : `${path}.${key}`, show),
  );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
