import { getPackage, type PackageView } from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { useMay } from "../context.ts";
import { asChoices, InlineSelect } from "../forms/fields.tsx";
import { useLoaded } from "../session/session-context.ts";
import { sourceForClass } from "./texts.ts";

interface Versioned {
  readonly id: string;
  /** Lowest first. */
  readonly versions: readonly string[];
}

interface Deployable {
  /** @param source a file that deploys the chosen class */
  readonly onDeploy: (source: string) => void;
}

/** The classes and functions of each version of a package. */
export function PackageDialog({
  id,
  onClose,
  onDeploy,
  versions,
}: Versioned & Deployable & { readonly onClose: () => void }) {
  const [version, setVersion] = useState(versions.at(-1) ?? "");
  const loaded = useLoaded((client, call) => client.call(getPackage, { id, version }, call), [id, version]);
  return (
    <Dialog title={`Package ${id}`} wide onClose={onClose}>
      <div class="stack">
        <div class="toolbar">
          <InlineSelect label="Version" value={version} choices={asChoices(versions)} onChange={setVersion} />
        </div>
        <LoadedContent loaded={loaded}>
          {(view) => <Contents view={view} onDeploy={onDeploy} />}
        </LoadedContent>
        <div class="actions">
          <Button text="Close" onClick={onClose} />
        </div>
      </div>
    </Dialog>
  );
}

function Contents({ onDeploy, view }: Deployable & { readonly view: PackageView }) {
  const mayDeploy = useMay()("create", "deployments");
  return (
    <>
      {view.dependencies.length > 0 && <p>Depends on {view.dependencies.join(", ")}.</p>}
      <ListTable
        label="Classes"
        rows={view.classes}
        keyOf={({ key }) => key}
        empty={<p>It has no classes.</p>}
        columns={[
          { label: "Class", cell: ({ key }) => key },
          {
            label: "Objects",
            cell: ({ state }) => (state === null ? "none" : `consistency: ${state.consistency}`),
          },
          { label: "Bindings", cell: ({ bindings }) => bindings.map(({ name }) => name).join(", ") },
        ]}
        actions={({ key }) =>
          mayDeploy && (
            <Button
              text="Deploy"
              of={key}
              onClick={() => onDeploy(sourceForClass(view.id, view.version, key))}
            />
          )
        }
      />
      <ListTable
        label="Functions"
        rows={view.functions}
        keyOf={({ key }) => key}
        empty={<p>It has no functions.</p>}
        columns={[
          { label: "Function", cell: ({ key }) => key },
          { label: "Image", cell: ({ image }) => image },
          { label: "Listens", cell: ({ port, protocol }) => `${protocol} on port ${port}` },
        ]}
      />
    </>
  );
}
