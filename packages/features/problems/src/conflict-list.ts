import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Conflict, ConflictSide, ConflictSource } from "@pi-controller/feature/conflicts";
import type { Problem } from "@pi-controller/feature/problems";
import type { CallContext, Requester } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type { ConflictView } from "./contract/index.ts";
import type { ProblemsPorts } from "./ports.ts";

interface Components extends Pick<ProblemsPorts, "confirm"> {
  readonly conflicts: ConflictSource;
}

/** The lost edits of all features. */
export class ConflictList {
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  async list(requester: Requester): Promise<ConflictView[]> {
    return (await this.#visibleTo(requester)).map(viewOf);
  }

  /** @throws MeshError NOT_FOUND */
  async get(id: string, requester: Requester): Promise<ConflictView> {
    return viewOf(await this.#find(id, requester));
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION if it cannot be restored; the errors of making that edit */
  async restore(id: string, password: string | undefined, call: CallContext): Promise<void> {
    const { lost, needsPassword, remedy, restore } = await this.#find(id, call.requester);
    call.tell?.({ target: lost.description });
    if (restore === undefined)
      throw new MeshError("FAILED_PRECONDITION", `This edit cannot be restored. ${remedy ?? ""}`.trim());
    if (password !== undefined) await this.#components.confirm(password, call);
    else if (needsPassword === true)
      throw fieldError(
        "Invalid request: password",
        "password",
        "is required, because this edit changes who has access",
      );
    await restore(call, password);
  }

  /** @throws MeshError NOT_FOUND, PERMISSION_DENIED */
  async discard(id: string, call: CallContext): Promise<void> {
    const conflict = await this.#find(id, call.requester);
    call.tell?.({ target: conflict.lost.description });
    await conflict.discard(call);
  }

  async #visibleTo(requester: Requester): Promise<Conflict[]> {
    return (await this.#components.conflicts()).filter(({ right }) => requester.refusal(right) === undefined);
  }

  async #find(id: string, requester: Requester): Promise<Conflict> {
    const found = (await this.#visibleTo(requester)).find((conflict) => idOf(conflict) === id.toLowerCase());
    if (found !== undefined) return found;
    throw new MeshError(
      "NOT_FOUND",
      `No conflict has the id "${id}". Somebody may have resolved it, or made another edit`,
    );
  }
}

export function problemOf(conflict: Conflict): Problem {
  const { lost, note = "", page, remedy, right } = conflict;
  const id = idOf(conflict);
  return {
    key: `conflict ${id}`,
    severity: "warning",
    title: `An edit was lost: ${lost.description}`,
    text: `Another edit was made without knowledge of this one, and is in effect. ${note}`.trim(),
    remedy:
      remedy ?? `Restore the edit or discard it. To compare the two, run: pictl mesh conflicts get ${id}`,
    page,
    manual: "concepts/conflicts",
    right,
    isMeshWide: true,
  };
}

/** Long enough that a member cannot find another edit with the id that a user has reviewed. */
function idOf({ key, kind }: Conflict): string {
  return hash("sha256", `${kind}\n${key}`).slice(0, 16);
}

function viewOf(conflict: Conflict): ConflictView {
  const { current, kind, lost, needsPassword = false, remedy = null } = conflict;
  const [before, now] = [fieldsOf(lost.content), fieldsOf(current.content)];
  const differences = [...new Set([...before.keys(), ...now.keys()])]
    .filter((field) => !isDeepStrictEqual(before.get(field), now.get(field)))
    .map((field) => differenceOf(field, before.get(field), now.get(field)));
  return {
    id: idOf(conflict),
    kind,
    lost: lost.description,
    current: current.description,
    differences,
    versions: { lost: versionOf(lost), current: versionOf(current) },
    needsPassword,
    remedy,
  };
}

function differenceOf(field: string, lost: unknown, current: unknown): ConflictView["differences"][number] {
  if (field !== "secretDigest") return { field, lost: textOf(lost), current: textOf(current) };
  // A digest tells a reader nothing.
  const currentIfSet = lost ? "set to another value" : "set";
  return { field: "secret", lost: lost ? "set" : "none", current: current ? currentIfSet : "none" };
}

function versionOf({ changedAt, changedBy, content }: ConflictSide): ConflictView["versions"]["lost"] {
  return { content: content && { ...content }, changedBy, changedAt };
}

function fieldsOf(content: object | null): ReadonlyMap<string, unknown> {
  return new Map(Object.entries(content ?? {}));
}

function textOf(value: unknown): string {
  if (value === undefined || value === null) return "none";
  if (typeof value === "string") return value;
  if (typeof value !== "object") return JSON.stringify(value);
  if (Array.isArray(value)) return value.map(textOf).join(", ") || "none";
  const fields = Object.entries(value).map(([field, each]) => `${field}: ${textOf(each)}`);
  return `(${fields.join("; ")})`;
}
