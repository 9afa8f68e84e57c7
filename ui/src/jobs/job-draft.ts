import { type JobSpec, jobSpecSchema, type Placement, type Schedule } from "@pi-controller/jobs/contract";
import { checkTiming } from "@pi-controller/jobs/contract/spec-rules";
import {
  fieldError,
  parseDuration,
  parseInput,
  readNumber,
  readSize,
  readVariables,
  slugOf,
  standardResource,
  standardSelector,
  standardTimeZone,
} from "@pi-controller/schema";

/** The form for a new job, as typed. */
export interface JobDraft {
  readonly program: "command" | "script" | "image";
  readonly command: string;
  readonly script: string;
  readonly image: string;
  readonly where: Placement["kind"];
  readonly nodes: readonly string[];
  readonly selector: string;
  readonly cluster: string;
  readonly when: "once" | "schedule" | "service";
  readonly name: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly missed: Schedule["missed"];
  readonly overlap: Schedule["overlap"];
  readonly cpuCores: string;
  readonly memoryMib: string;
  readonly labels: string;
  readonly pins: string;
  readonly timeLimitMinutes: string;
  readonly retries: string;
  readonly maxParallel: string;
  readonly role: string;
  /** One `NAME=VALUE` a line, like `secrets`. */
  readonly env: string;
  readonly secrets: string;
}

export function emptyDraft(timeZone: string): JobDraft {
  return {
    program: "command",
    command: "",
    script: "",
    image: "",
    where: "anywhere",
    nodes: [],
    selector: "",
    cluster: "",
    when: "once",
    name: "",
    cron: "",
    timeZone,
    missed: "run-once",
    overlap: "skip",
    cpuCores: "",
    memoryMib: "",
    labels: "",
    pins: "",
    timeLimitMinutes: "",
    retries: "",
    maxParallel: "",
    role: "",
    env: "",
    secrets: "",
  };
}

/** The job that the visible fields describe. @throws MeshError INVALID_ARGUMENT naming the field */
export function specOf(draft: JobDraft): JobSpec {
  const { cron, missed, overlap, program, when } = draft;
  const command = program === "script" ? [] : splitWords(draft.command);
  if (program === "command" && command.length === 0) throw invalid("command", "enter a command");
  const spec = {
    name: draft.name.trim() || nameOfScript(draft),
    command,
    script: program === "script" ? draft.script : undefined,
    image: program === "image" ? draft.image.trim() : undefined,
    placement: placementOf(draft),
    needs: {
      cpuCores: numberOf("needs.cpuCores", draft.cpuCores),
      memoryBytes: readSize(draft.memoryMib) ?? numberOf("needs.memoryBytes", draft.memoryMib, 1024 ** 2),
      labels: standardSelector(draft.labels.trim()) || undefined,
      pins: draft.pins.match(/(?:gpio|bcm) \d+|[^\s,]+/gi)?.map(standardResource),
    },
    schedule:
      when === "schedule" ? { cron, timeZone: standardTimeZone(draft.timeZone), missed, overlap } : undefined,
    service: when === "service",
    timeLimitMs:
      parseDuration(draft.timeLimitMinutes) ?? numberOf("timeLimitMs", draft.timeLimitMinutes, 60_000),
    retries: when === "service" ? undefined : numberOf("retries", draft.retries),
    maxParallel: mayLimitParallel(draft) ? numberOf("maxParallel", draft.maxParallel) : undefined,
    role: draft.role.trim() || undefined,
    env: variablesOf("env", draft.env),
  };
  const parsed = parseInput(jobSpecSchema, spec, "job");
  checkTiming(parsed);
  return parsed;
}

/** A one-line script is named after its program, like a command. Schedules and services must be named by the user. */
function nameOfScript({ program, script, when }: JobDraft): string | undefined {
  if (program !== "script" || when !== "once") return undefined;
  return slugOf(/^([\w-]+)(?: .*)?$/.exec(script.trim())?.[1] ?? "") || undefined;
}

export function mayLimitParallel({ when, where }: JobDraft): boolean {
  return when !== "service" && where !== "anywhere" && where !== "cluster";
}

/**
 * Reads lines of `NAME=VALUE`, as pasted from a `.env` file: with comment lines, `export` and quotes.
 *
 * @throws MeshError INVALID_ARGUMENT, which never quotes the line
 */
export function variablesOf(field: string, text: string): Record<string, string> {
  return readVariables(text, (message) => invalid(field, message));
}

const QUOTED = /'([^']*)'|"([^"]*)"/g;
const WORD = /(?:'[^']*'|"[^"]*"|[^\s'"])+/g;

/** Splits at spaces outside of quotes. Shell syntax is refused, since it would silently become an argument. */
function splitWords(line: string): string[] {
  const unquoted = line.replace(QUOTED, "");
  if (/['"]/.test(unquoted)) throw invalid("command", "a quote is not closed");
  const [special] = /[|&;<>$`*\\]/.exec(unquoted) ?? [];
  if (special !== undefined) {
    throw invalid(
      "command",
      `“${special}” needs a shell: choose “A script”, or put it in quotes to pass it on as it is`,
    );
  }
  return (line.match(WORD) ?? []).map((word) => word.replace(QUOTED, "$1$2"));
}

function placementOf({ cluster, nodes, selector, where: kind }: JobDraft): Placement {
  if (kind === "selector") return { kind, selector: standardSelector(selector) };
  if (kind === "cluster") return { kind, cluster: cluster.trim() };
  if (kind !== "nodes") return { kind };
  if (nodes.length === 0) throw invalid("placement.nodes", "choose at least one node");
  return { kind, nodes: [...nodes] };
}

/** @param unit converts to the API's unit, in which it is a whole number */
function numberOf(field: string, typed: string, unit?: number): number | undefined {
  if (typed.trim() === "") return undefined;
  const number = readNumber(typed);
  if (number === undefined || number < 0) throw invalid(field, "must be a number, such as 2 or 0.5");
  return unit === undefined ? number : Math.round(number * unit);
}

function invalid(field: string, message: string): Error {
  return fieldError("Invalid job", field, message);
}
