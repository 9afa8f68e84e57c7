// What a hostile member can do to the edits in the mesh document.
import type { Collection, WritableDocument } from "@pi-controller/document";
import {
  decode,
  digestOf,
  type Edit,
  type EditRecord,
  type EditText,
  recordSchema,
} from "../resources/edit.ts";
import { EditDocument } from "../resources/edit-document.ts";

export class ForgedEdits {
  readonly records: Collection<EditRecord>;
  readonly #document: EditDocument;
  readonly #kind: string;

  constructor({ documents }: { readonly documents: { readonly mesh: WritableDocument } }, kind: string) {
    this.records = documents.mesh.collection({ name: `resources/${kind}`, schema: recordSchema });
    this.#document = new EditDocument(documents.mesh, kind, []);
    this.#kind = kind;
  }

  all(): Edit[] {
    this.#document.load();
    return this.#document.all().map(({ edit }) => edit);
  }

  /** Writes edits in place of the current ones of their parts. */
  put(...edits: readonly Edit[]): Promise<void> {
    return this.#document.write(edits, []);
  }

  deleteAll(): Promise<void> {
    this.#document.load();
    return this.#document.write([], this.#document.all());
  }

  /** A changed copy of an edit. @param user signs it, as `TestSignatures` does; without one, it keeps its signature */
  altered({ record, signature }: Edit, changes: Partial<EditText>, user?: string): Edit {
    const text = JSON.stringify({
      ...(JSON.parse(Reflect.get(record, "text") as string) as object),
      ...(user !== undefined && { changedBy: user }),
      ...changes,
    });
    const altered = { text, signature: user === undefined ? signature : `${user}/${digestOf(text)}` };
    return decode(altered, this.#kind, []) as Edit;
  }
}
