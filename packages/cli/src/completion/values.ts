import { type Completions, labelOf, type Mesh, matching } from "@pi-controller/cli-kit";
import { reservationNames } from "@pi-controller/pins/cli";
import { readSettings, settingsFile } from "../connection/contexts.ts";
import { MeshSession } from "../connection/mesh-session.ts";
import type { ValueType } from "../input/fields.ts";

/** Bash inserts a candidate unquoted, so any other name is replaced with its id. */
const SHELL_SAFE = /^[\w/][\w.+@/-]*$/;

/** The values that completion offers for an argument. */
export class ValueSource implements Completions {
  readonly mesh: Mesh;
  readonly #env: NodeJS.ProcessEnv;

  /** @param context the mesh to ask; the current one when left out */
  constructor(env: NodeJS.ProcessEnv, context?: string) {
    this.mesh = new MeshSession(env, context);
    this.#env = env;
  }

  async of(type: ValueType): Promise<readonly string[]> {
    switch (type.kind) {
      case "list":
        return this.of(type.of);
      case "object":
        return type.fields[0] === undefined ? [] : this.of(type.fields[0].type);
      case "switch":
        return ["yes", "no"];
      case "choice":
        return type.choices;
      case "pin value":
        return ["high", "low"];
      case "reference":
        return this.names(type.to);
      case "reservation":
        return reservationNames(this.mesh);
      case "duration":
      case "entries":
      case "number":
      case "text":
      case "token":
        return [];
    }
  }

  async names(kind: string, node?: string): Promise<readonly string[]> {
    const entries = await this.mesh.names.entries(
      kind,
      node === undefined ? {} : { node: await this.mesh.names.id("node", node) },
    );
    return entries.flatMap((entry) => {
      const label = labelOf(entry, entries);
      const alias = kind === "node" ? (entry.alias ?? "") : "";
      const isOffered = SHELL_SAFE.test(alias) && matching(entries, alias).length === 1;
      return [SHELL_SAFE.test(label) ? label : entry.id, ...(isOffered ? [alias] : [])];
    });
  }

  async contexts(): Promise<readonly string[]> {
    return Object.keys((await readSettings(settingsFile(this.#env))).contexts);
  }
}
