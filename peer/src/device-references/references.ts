// Translates between the names that users give devices and the ids by which the mesh knows them. It runs before the dispatcher,
// so a right is always checked for the id that the handler gets.
import type { ObjectNames } from "@pi-controller/access";
import type { DeviceNames, Rename } from "@pi-controller/device-model";
import { renameDevice } from "@pi-controller/devices/contract";
import type { Conflict, ConflictSide } from "@pi-controller/feature/conflicts";
import type { ProcedureDefinition, Procedures } from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import { MeshError, type Resource } from "@pi-controller/schema";
import { setTemplate } from "@pi-controller/templates/contract";
import * as z from "zod";
import { DEVICE_RESOURCES, mapperOf, SPECS } from "./mappers.ts";
import { checkTemplate } from "./template-clashes.ts";

/** By procedure: the places of the specs whose type its own schemas leave open. */
const UNTYPED = new Map<string, z.ZodType>(
  Object.entries(SPECS).flatMap(([kind, spec]) => {
    const holder = z.object({ item: spec, spec });
    const places = holder.extend({ items: z.array(holder) });
    return ["apply-item", "export-items", "history", "preview-item", "undo"].map(
      (verb) => [`${kind}.${verb}`, places] as const,
    );
  }),
);

export class DeviceReferences implements ObjectNames {
  readonly #names: DeviceNames;
  readonly #exists: (id: string) => boolean;

  constructor(names: DeviceNames, exists: (id: string) => boolean) {
    this.#names = names;
    this.#exists = exists;
  }

  idOf(resource: Resource, name: string): string {
    return DEVICE_RESOURCES.includes(resource) ? this.#names.idOf(name) : name;
  }

  nameOf(resource: Resource, id: string): string {
    return DEVICE_RESOURCES.includes(resource) ? this.#names.nameOf(id) : id;
  }

  withNames<Value>(schema: z.ZodType | undefined, value: Value): Value {
    return this.#map(schema, value, this.#names.nameOf);
  }

  translateCalls(procedures: Pick<Procedures, "call">): Pick<Procedures, "call"> {
    return {
      call: (definition, input, context) => {
        // The answer to a mesh's first rename already needs the new name.
        if (!this.#names.hasAny() && definition.name !== renameDevice.name)
          return procedures.call(definition, input, context);
        const untyped = UNTYPED.get(definition.name);
        return this.#withIds([definition.input, untyped], input, async (withIds) => {
          if (definition.name === setTemplate.name) checkTemplate(input, this.#names.idOf);
          const output = await procedures.call(definition, withIds, context);
          return this.withNames(untyped, this.withNames(definition.output, output));
        });
      },
    };
  }

  /** For the edges, which also follow streams. */
  translate(procedures: Procedures): Procedures {
    return {
      ...this.translateCalls(procedures),
      get definitions(): readonly ProcedureDefinition[] {
        return procedures.definitions;
      },
      turnsOff: (definition, input) => procedures.turnsOff(definition, input),
      follow: (definition, input, context, reader) =>
        procedures.follow(definition, this.#map(definition.input, input, this.#names.idOf), context, {
          ...reader,
          // A message with changes has the fields of a batch.
          tell: (message, position) => reader.tell(this.withNames(definition.output, message), position),
        }),
    };
  }

  translateDownload(download: DownloadImplementation): DownloadImplementation {
    const { definition } = download;
    return {
      definition,
      run: (input, context) =>
        this.#withIds([definition.input], input, (withIds) => download.run(withIds, context)),
    };
  }

  translateConflict(conflict: Conflict): Conflict {
    const spec = SPECS[`${conflict.kind}s`];
    const shown = (side: ConflictSide) => ({ ...side, content: this.withNames(spec, side.content) });
    return { ...conflict, lost: shown(conflict.lost), current: shown(conflict.current) };
  }

  /** Runs a request with ids. Its error gets the names that the caller typed for unknown devices, which a handler cannot look up. */
  async #withIds<Input, Output>(
    schemas: readonly (z.ZodType | undefined)[],
    input: Input,
    run: (input: Input) => Promise<Output>,
  ): Promise<Output> {
    const typed = new Map<string, string>();
    const idOf: Rename = (name) => {
      const id = this.#names.idOf(name);
      if (id !== name) typed.set(id, name);
      return id;
    };
    try {
      return await run(schemas.reduce((value, schema) => this.#map(schema, value, idOf), input));
    } catch (error) {
      const unknown = new Map([...typed].filter(([id]) => !this.#exists(id)));
      throw error instanceof MeshError && unknown.size > 0 ? withWords(error, unknown) : error;
    }
  }

  #map<Value>(schema: z.ZodType | undefined, value: Value, rename: Rename): Value {
    if (schema === undefined || !this.#names.hasAny()) return value;
    return (mapperOf(schema)?.(value, rename) ?? value) as Value;
  }
}

function withWords(
  { cause, code, details, message }: MeshError,
  words: ReadonlyMap<string, string>,
): MeshError {
  const reworded = (text: string) => text.replaceAll(/[\w-]+/g, (word) => words.get(word) ?? word);
  const fields = details.fields?.map((each) => ({ ...each, message: reworded(each.message) }));
  return new MeshError(code, reworded(message), { ...details, ...(fields && { fields }), cause });
}
