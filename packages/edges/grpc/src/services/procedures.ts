import type { MessageInitShape } from "@bufbuild/protobuf";
import { accessText, jsonSchemaOf } from "@pi-controller/http";
import { type Batch, type CallFacts, type ProcedureDefinition, subjectOf } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { LOGGED_IN } from "../call.ts";
import { invalidField, toEnum, toStruct, toValue } from "../convert.ts";
import {
  EffectSchema,
  type ProcedureSchema,
  ProcedureService,
} from "../generated/pi_controller/v1/procedures_pb.ts";
import { type Service, service } from "../service.ts";
import { kindOf } from "./watch.ts";

type Yielding = ProcedureDefinition<z.ZodObject, z.ZodType<Batch<unknown>>>;

/** @param definitions all of this peer's. Those without a route are only for other peers, and stay hidden */
export function procedureService(definitions: readonly ProcedureDefinition[]): Service {
  const offered = definitions
    .filter(({ http }) => http !== undefined)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const byName = new Map(offered.map((definition) => [definition.name, definition]));

  function find(name: string): ProcedureDefinition {
    const definition = byName.get(name);
    if (definition !== undefined) return definition;
    throw new MeshError("NOT_FOUND", "Unknown procedure: use ListProcedures to list the names");
  }

  return service(ProcedureService, {
    async call({ ifRevision, input = {}, procedure }, call) {
      const definition = find(procedure);
      if (definition.yields === true) throw invalidField("procedure", "is a stream: use Watch");
      if (ifRevision !== "" && definition.isRevised !== true) {
        throw invalidField("ifRevision", `must be empty, because ${procedure} has no revisions`);
      }
      let facts: CallFacts = {};
      const output = await call.run(definition, input, {
        ifRevision: ifRevision || undefined,
        onFacts: (told) => (facts = told),
      });
      return { output: toValue(output), revision: facts.revision ?? "" };
    },

    async *watch({ input = {}, procedure }, call) {
      const definition = find(procedure);
      if (definition.yields !== true) throw invalidField("procedure", "is not a stream: use Call");
      for await (const message of call.follow(definition as Yielding, input))
        yield { kind: kindOf(message, toValue) };
    },

    listProcedures({ prefix }, call) {
      call.authorize(LOGGED_IN);
      return { procedures: offered.filter(({ name }) => name.startsWith(prefix)).map(summaryOf) };
    },

    describeProcedure({ procedure }, call) {
      call.authorize(LOGGED_IN);
      const definition = find(procedure);
      return {
        procedure: summaryOf(definition),
        description: definition.description ?? "",
        inputSchema: toStruct(jsonSchemaOf(subjectOf(definition), "input")),
        outputSchema: toStruct(jsonSchemaOf(definition.output, "output")),
      };
    },
  });
}

function summaryOf(definition: ProcedureDefinition): MessageInitShape<typeof ProcedureSchema> {
  const { effect, http, name, right, summary, withForce, yields } = definition;
  return {
    name,
    summary,
    right: accessText(right, withForce),
    effect: toEnum(EffectSchema, effect),
    streaming: yields === true,
    route: `${http?.method} ${http?.path}`,
  };
}
