import { TestMesh, type TestNode } from "@pi-controller/feature/testing";
import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import { type MeshEvent, type Rule, rulesAllow } from "@pi-controller/schema";
import type * as z from "zod";
import { type FlagsFeature, flagsFeature } from "../feature.ts";
import { manifest } from "../manifest.ts";

export interface FlagsPeer extends Pick<TestNode, "documents" | "id"> {
  readonly feature: FlagsFeature;
  /** The events that it has emitted. */
  readonly events: readonly MeshEvent[];
  /** `TestMesh.call` on this node. */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    context?: Partial<CallContext>,
  ): Promise<z.output<Output>>;
  /** `TestMesh.begin` on this node. */
  begin: FlagsPeer["call"];
}

export class FlagsMesh extends TestMesh<typeof manifest, { readonly flags: FlagsFeature }> {
  /** The flags whose grants have ended, each with the user who keeps theirs. */
  readonly endedGrants: readonly unknown[];

  constructor() {
    const ended: unknown[] = [];
    const endGrants = async (name: string, exceptUser: string | undefined) =>
      void ended.push({ name, exceptUser });
    super({
      manifests: [manifest],
      features: (context) => ({ flags: flagsFeature(context, { endGrants }) }),
    });
    this.endedGrants = ended;
  }

  /** Sets a user's rights, which also decide whether their signatures are valid. */
  grant(user: string, rules: readonly Rule[]): void {
    this.users.setRights(user, (access) => rulesAllow(rules, access));
  }

  at(name: string): FlagsPeer {
    const { events } = this;
    const { documents, id } = this.node(name);
    return {
      documents,
      id,
      feature: this.peer(id).features.flags,
      get events() {
        return events.filter(({ source }) => source === id);
      },
      call: (definition, input, context = {}) => this.call(definition, input, { at: id, context }),
      begin: (definition, input, context = {}) => this.begin(definition, input, { at: id, context }),
    };
  }
}
