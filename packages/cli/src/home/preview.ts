// Has a node try the saves of a plan, so that the kinds' own checks run before anything changes.
import type { Caller } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { isRefusal } from "../if-answered.ts";
import type { Problems } from "./problems.ts";
import type { Section } from "./section.ts";
import type { Save, SectionPlan } from "./section-plan.ts";

interface Components {
  readonly mesh: Caller;
  readonly problems: Problems;
  readonly env: NodeJS.ProcessEnv;
  /** The names of all items that the plan saves, and the labels that it gives to nodes. */
  readonly saved: readonly string[];
}

/** @returns the plan without the saves after which the node would have the same as now */
export async function previewed(
  components: Components,
  section: Section,
  plan: SectionPlan,
): Promise<SectionPlan> {
  const saves: Save[] = [];
  const unchanged = [...plan.unchanged];
  for (const save of plan.saves) {
    const tried = (await components.problems.attempt(save, () => trySave(components, section, save))) ?? save;
    const isSame = ({ before, spec }: Save) =>
      before !== undefined && section.satisfies?.(before, spec) === true;
    // One that was the same from the start is saved for another reason.
    if (isSame(tried) && !isSame(save)) unchanged.push(tried);
    else saves.push(tried);
  }
  return { ...plan, saves, unchanged };
}

/** @throws MeshError with the problems that no other part of the plan can remove */
async function trySave({ env, mesh, saved }: Components, section: Section, save: Save): Promise<Save> {
  try {
    const spec = await section.preview?.(mesh, save.spec, save.before, env);
    return spec === undefined ? save : { ...save, spec, request: save.spec };
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    if (isRefusal(error)) return { ...save, refusal: error };
    // The plan may make room, and checks the limit itself.
    if (error.code === "RESOURCE_EXHAUSTED") return save;
    const others = saved.toSpliced(saved.indexOf(save.spec.name), 1);
    const { fields = [{ field: "", message: error.message }] } = error.details;
    const lasting = fields.filter(({ message }) => !others.some((name) => mentions(message, name)));
    if (lasting.length === 0) return { ...save, needsOthers: true };
    throw new MeshError(error.code, error.message, { ...error.details, fields: lasting });
  }
}

function mentions(message: string, name: string): boolean {
  const inWords = (text: string): string => ` ${text.split(/[^\w-]+/).join(" ")} `;
  return name !== "" && inWords(message).includes(inWords(name));
}
