import { durationField, plainText, UsageError } from "@pi-controller/cli-kit";
import { matchKey, type TypedNode } from "@pi-controller/runtime/yaml";
import { type FieldProblem, MeshError } from "@pi-controller/schema";
import { withTriggerList } from "../input/trigger-list.ts";
import { ValueError } from "../input/value-error.ts";

/** An item's place in the file. */
export interface Place {
  /** Such as `device pump`. */
  readonly label: string;
  readonly node: TypedNode;
}

const MAX_SHOWN = 30;
/** A generated file can repeat one mistake thousands of times, and checking each may take a request. */
const MAX_FOUND = 100;

class TooManyProblems extends UsageError {}

/** Ends the check of an item that depends on a faulty one, whose problem has been recorded at its own line. */
export class FaultyDependency extends Error {}

/** Collects everything that is wrong with a file, so that it can be fixed in one go. */
export class Problems {
  readonly file: string;
  readonly #found: { readonly line: number; readonly message: string }[] = [];

  constructor(file: string) {
    this.file = file;
  }

  /** @throws UsageError that lists the problems, once there are so many that checking on is pointless */
  add(line: number, message: string): void {
    if (!this.#found.some((each) => each.line === line && each.message === message))
      this.#found.push({ line, message });
    if (this.#found.length >= MAX_FOUND) throw new TooManyProblems(this.#text());
  }

  addField({ label, node }: Place, { field, message }: FieldProblem): void {
    // A file usually lists all triggers under `when`, and the line tells them apart.
    const hasOrWhen = node.kind === "map" && node.entries.some(({ key }) => matchKey(key, ["orWhen"]));
    const typed = hasOrWhen ? field : field.replace(/^orWhen(\[\d+\])?/, "when");
    this.add(
      lineOf(node, field),
      [...new Set([label, typed]), message].filter((part) => part !== "").join(": "),
    );
  }

  /**
   * Runs a check, and records its refusal.
   *
   * @param field blamed if the error names none
   * @returns undefined after a refusal
   * @throws errors that are not about the file, such as a lost connection
   */
  async attempt<T>(place: Place, check: () => T | Promise<T>, field = ""): Promise<T | undefined> {
    try {
      return await check();
    } catch (error) {
      if (error instanceof FaultyDependency) return undefined;
      if (error instanceof TooManyProblems || !isAboutInput(error)) throw error;
      if (error instanceof ValueError) {
        this.addField(place, { field: error.field, message: error.problem });
        return undefined;
      }
      const [, line, rest] = /^, line (\d+): (.*)$/s.exec(error.message.replace(this.file, "")) ?? [];
      const fields = error instanceof MeshError ? error.details.fields : undefined;
      if (line !== undefined) this.add(Number(line), `${place.label}: ${rest}`);
      // The value parsers are shared with the command line, so their messages refer to flags.
      else
        for (const problem of fields ?? [{ field, message: error.message.replace(/^--\S+ /, "") }])
          this.addField(place, problem);
      return undefined;
    }
  }

  /** @throws UsageError that lists the problems, if there are any */
  throwIfAny(): void {
    if (this.#found.length > 0) throw new UsageError(this.#text());
  }

  #text(): string {
    const lines = this.#found
      .toSorted((one, other) => one.line - other.line)
      .map(({ line, message }) => plainText(`${this.file}, line ${line}: ${message}`));
    const hidden = `${lines.length >= MAX_FOUND ? "at least " : ""}${lines.length - MAX_SHOWN}`;
    const more = lines.length > MAX_SHOWN ? [`... and ${hidden} more`] : [];
    return [...lines.slice(0, MAX_SHOWN), ...more, "Nothing was changed."].join("\n");
  }
}

function isAboutInput(error: unknown): error is MeshError | UsageError {
  const codes = ["INVALID_ARGUMENT", "NOT_FOUND", "ALREADY_EXISTS", "FAILED_PRECONDITION"];
  return error instanceof UsageError || (error instanceof MeshError && codes.includes(error.code));
}

/** @param field such as `actions[0].device` @returns the line of the field, or else of the closest thing around it */
function lineOf(item: TypedNode, field: string): number {
  let [node, line] = [item, item.line];
  for (const part of field.split(/[.[\]]+/).filter((part) => part !== "")) {
    // A duration may be spelled without its unit.
    const spellings = [part, durationField(part.replace(/[A-Z][a-z]*$/, "-$&").toLowerCase())?.flag ?? part];
    const entry =
      node.kind === "map"
        ? withTriggerList(node.entries).find(({ key }) => matchKey(key, spellings))
        : undefined;
    const next = node.kind === "list" ? node.items[Number(part)] : entry?.value;
    if (next === undefined) break;
    [node, line] = [next, entry?.line ?? next.line];
  }
  return line;
}
