import type { AppFile } from "@pi-controller/apps/contract";
import { useMemo } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { compareText } from "../../../format/names.ts";
import { formatBytes } from "../../../format/quantity.ts";
import { MultilineField } from "../../../forms/fields.tsx";
import {
  type DraftFiles,
  ENV_FILE,
  keptFilesOf,
  mainFileOf,
  missingFilesOf,
  pathForName,
  sizeOf,
  textAt,
  withFile,
  withoutFile,
  withText,
} from "./draft-files.ts";
import { FileChooser } from "./file-chooser.tsx";

const EXAMPLE = `services:
  uptime-kuma:
    image: louislam/uptime-kuma:2
    restart: unless-stopped
    volumes:
      - ./data:/app/data`;

const KEPT =
  "The current file is kept, and not shown because it holds secrets. What you enter here replaces all of it.";

interface Properties {
  readonly project: DraftFiles;
  readonly onChange: (project: DraftFiles) => void;
  /** Opens the dialog of a file; for a new one, with an empty path. */
  readonly onOpen: (path: string) => void;
}

/** The Compose file, its `.env`, and the files beside them. */
export function FileFields({ project, onChange, onOpen }: Properties) {
  const main = mainFileOf(project);
  const kept = keptFilesOf(project);
  const textField = (path: string, hint: string) => ({
    hint: kept.includes(path) ? KEPT : hint,
    value: textAt(project, path),
    onInput: (text: string) => onChange(withText(project, path, text)),
  });
  const add = (files: readonly AppFile[]) =>
    onChange(
      files.reduce(
        (draft, file) => withFile(draft, { ...file, path: pathForName(draft, file.path) }),
        project,
      ),
    );
  return (
    <>
      <div class="compose-field">
        <MultilineField
          label="Compose file"
          name="compose"
          placeholder={kept.includes(main) ? "" : EXAMPLE}
          {...textField(main, "Paste it unchanged from the app’s documentation.")}
        />
      </div>
      <FileChooser
        label="Or choose the Compose file"
        onChoose={([file]) => file && onChange(withFile(project, { ...file, path: main }))}
      />
      <MultilineField
        label="Variables (.env)"
        placeholder={kept.includes(ENV_FILE) ? "" : "NAME=value"}
        {...textField(
          ENV_FILE,
          "Optional. Put passwords here: this file is never shown again, and stays out of exports.",
        )}
      />
      <MissingFiles project={project} onOpen={onOpen} />
      <FileChooser
        label="Other files"
        name="files"
        multiple
        hint="Optional. Small files that the Compose file refers to, such as an app’s configuration."
        onChoose={add}
      />
      <OtherFiles project={project} onChange={onChange} onOpen={onOpen} />
    </>
  );
}

function MissingFiles({ project, onOpen }: Omit<Properties, "onChange">) {
  const missing = useMemo(() => missingFilesOf(project), [project]);
  if (missing.length === 0) return null;
  return (
    <div class="warning">
      <p>The Compose file refers to files that you have not added:</p>
      <ul class="app-files" aria-label="Missing files">
        {missing.map((path) => (
          <li key={path}>
            <span>
              <code>{path}</code>
            </span>
            <Button text="Add" of={path} onClick={() => onOpen(path)} />
          </li>
        ))}
      </ul>
    </div>
  );
}

function OtherFiles({ project, onChange, onOpen }: Properties) {
  const rows = [
    ...project.files
      .filter(({ path }) => path !== ENV_FILE)
      .map((file) => ({ path: file.path, note: formatBytes(sizeOf(file)), action: "Edit" })),
    ...keptFilesOf(project).map((path) => ({ path, note: "secret, kept as it is", action: "Replace" })),
  ]
    .filter(({ path }) => path !== mainFileOf(project))
    .toSorted((one, other) => compareText(one.path, other.path));
  return (
    <div>
      {rows.length > 0 && (
        <ul class="app-files" aria-label="Added files">
          {rows.map(({ action, note, path }) => (
            <li key={path}>
              <span>
                <code>{path}</code> <small class="muted">{note}</small>
              </span>
              <Button text={action} of={path} onClick={() => onOpen(path)} />
              <Button text="Remove" of={path} onClick={() => onChange(withoutFile(project, path))} />
            </li>
          ))}
        </ul>
      )}
      <Button text="Write a new file" icon="plus" onClick={() => onOpen("")} />
    </div>
  );
}
