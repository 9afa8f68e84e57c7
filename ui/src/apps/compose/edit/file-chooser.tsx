import type { AppFile } from "@pi-controller/apps/contract";
import { appFile } from "@pi-controller/apps/files";
import { MeshError } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { FieldFrame } from "../../../forms/fields.tsx";
import { sizeProblem } from "./draft-files.ts";

interface Properties {
  readonly label: string;
  readonly hint?: string;
  readonly name?: string;
  readonly multiple?: boolean;
  /** Each file's path is its name. */
  readonly onChoose: (files: readonly AppFile[]) => void;
}

/** Reads small files from the user's device. If one cannot be used, none is. */
export function FileChooser({ multiple = false, onChoose, ...frame }: Properties) {
  const [problem, setProblem] = useState<string>();
  const choose = (input: HTMLInputElement) => {
    const files = [...(input.files ?? [])];
    // Otherwise choosing the same file again, after correcting it, would do nothing.
    input.value = "";
    const [tooLarge] = files.flatMap(({ name, size }) => sizeProblem(name, size) ?? []);
    setProblem(tooLarge);
    if (tooLarge === undefined && files.length > 0)
      Promise.all(files.map(read))
        .then(onChoose)
        .catch((error: unknown) =>
          setProblem(error instanceof MeshError ? `${error.message}.` : "The file cannot be read."),
        );
  };
  return (
    <FieldFrame {...frame} problem={problem}>
      {(attributes) => (
        <input
          {...attributes}
          type="file"
          multiple={multiple}
          onChange={(event) => choose(event.currentTarget)}
        />
      )}
    </FieldFrame>
  );
}

async function read(file: File): Promise<AppFile> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  // Browsers do not tell a file's mode.
  const isScript = String.fromCharCode(...bytes.subarray(0, 2)) === "#!";
  return appFile(file.name, bytes, isScript);
}
