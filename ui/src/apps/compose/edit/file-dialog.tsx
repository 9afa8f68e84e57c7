import { type AppFile, appFileSchema } from "@pi-controller/apps/contract";
import { appFile, textOf, withContent } from "@pi-controller/apps/files";
import { MeshError, parseInput } from "@pi-controller/schema";
import { Checkbox, Field, MultilineField, useDraft } from "../../../forms/fields.tsx";
import { FormDialog } from "../../../forms/form.tsx";
import { type DraftFiles, isText, keptFilesOf, withFile, withoutFile } from "./draft-files.ts";
import { FileChooser } from "./file-chooser.tsx";

interface Properties {
  readonly project: DraftFiles;
  /** The file to add or change; empty to ask for its path. */
  readonly path: string;
  readonly onChange: (project: DraftFiles) => void;
  readonly onClose: () => void;
}

/** Adds or changes one of the files beside the Compose file. */
export function FileDialog({ project, path, onChange, onClose }: Properties) {
  const existing = project.files.find((each) => each.path === path);
  const isKept = keptFilesOf(project).includes(path);
  const [file, field, setFile] = useDraft<AppFile>(existing ?? appFile(path, ""));
  const save = (): DraftFiles => {
    const saved = parseInput(appFileSchema, { ...file, path: file.path.trim().replace(/^\.\//, "") }, "file");
    const paths = [...project.files.map((each) => each.path), ...project.secretFiles];
    if (saved.path !== path && paths.includes(saved.path))
      throw new MeshError("ALREADY_EXISTS", `The app already has a file ${saved.path}.`);
    const isRenamed = existing !== undefined && saved.path !== path;
    return withFile(isRenamed ? withoutFile(project, path) : project, saved);
  };
  return (
    <FormDialog
      title={path === "" ? "New file" : path}
      action="Save file"
      busyText="Saving…"
      wide
      disabled={isKept && file.content === ""}
      onSubmit={() => Promise.resolve(save())}
      onDone={onChange}
      onClose={onClose}
    >
      <Field
        label="Path"
        {...field("path")}
        code
        hint="Relative to the Compose file, such as config/app.conf."
      />
      {isText(file) ? (
        <div class="app-file">
          <MultilineField
            label="Content"
            name="content"
            hint={
              isKept
                ? "This file holds secrets, so it is not shown. What you enter replaces all of it."
                : undefined
            }
            value={textOf(file)}
            onInput={(text) => setFile(withContent(file, text))}
          />
        </div>
      ) : (
        <p class="muted">This file is not text, so it can only be replaced.</p>
      )}
      <FileChooser
        label="Or choose a file"
        onChoose={([chosen]) => chosen && setFile({ ...file, ...chosen, path: file.path || chosen.path })}
      />
      <Checkbox {...field("isExecutable")}>Executable</Checkbox>
      <Checkbox
        value={file.mode?.endsWith("0") === true}
        onChange={(isPrivate) => setFile({ ...file, mode: isPrivate ? "0600" : "0644" })}
      >
        Private: only root and the container's main user can read it
      </Checkbox>
    </FormDialog>
  );
}
