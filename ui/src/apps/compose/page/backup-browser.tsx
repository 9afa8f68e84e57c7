import {
  BACKUP_PAGE_ENTRIES,
  browseAppBackup,
  downloadAppFile,
  restoreAppFile,
} from "@pi-controller/apps/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { Dialog } from "../../../components/dialog.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { useClient } from "../../../context.ts";
import { formatBytes } from "../../../format/quantity.ts";
import { formatMoment } from "../../../format/time.ts";
import { DownloadButton } from "../../../forms/download-button.tsx";
import { FormDialog } from "../../../forms/form.tsx";
import { useLoaded } from "../../../session/session-context.ts";
import { WAITS_FOR_DOCKER } from "../parts.tsx";

interface Properties {
  readonly name: string;
  readonly backup: { readonly id: string; readonly at: string };
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
}

interface Place {
  /** Undefined at the top. */
  readonly path: string | undefined;
  readonly offset: number;
}

const TOP: Place = { path: undefined, offset: 0 };

/** The files in one backup, each of which can be downloaded or restored. */
export function BackupBrowser({ backup, name, onClose, onStarted }: Properties) {
  const client = useClient();
  const [visited, setVisited] = useState<readonly Place[]>([]);
  const [chosen, setChosen] = useState<string | null>(null);
  const place = visited.at(-1) ?? TOP;
  if (chosen !== null)
    return (
      <FormDialog
        title="Restore from this backup?"
        action="Restore files"
        busyText="Starting…"
        onSubmit={() =>
          client.call(restoreAppFile, { name, backup: backup.id, path: chosen }, WAITS_FOR_DOCKER)
        }
        onDone={(operation) => {
          onStarted(operation);
          onClose();
        }}
        onClose={() => setChosen(null)}
      >
        <p class="app-text">
          The app stops while <code>{chosen}</code> is put back as it was on {formatMoment(backup.at)}.
        </p>
        <p>
          Newer files stay, and a changed file is kept with the ending <code>.before-restore</code>. For a
          database, restore the whole app instead.
        </p>
      </FormDialog>
    );
  return (
    <Dialog title={`Backup from ${formatMoment(backup.at)}`} wide onClose={onClose}>
      {place.path !== undefined && (
        <p class="app-text">
          <code>{place.path}</code>
        </p>
      )}
      <Folder
        key={visited.length}
        name={name}
        backup={backup.id}
        place={place}
        onOpen={(next) => setVisited([...visited, next])}
        onRestore={setChosen}
      />
      <div class="actions">
        {visited.length > 0 && <Button text="Back" onClick={() => setVisited(visited.slice(0, -1))} />}
        <Button text="Close" onClick={onClose} />
      </div>
    </Dialog>
  );
}

interface FolderProperties {
  readonly name: string;
  readonly backup: string;
  readonly place: Place;
  readonly onOpen: (place: Place) => void;
  readonly onRestore: (path: string) => void;
}

function Folder({ backup, name, onOpen, onRestore, place }: FolderProperties) {
  const loaded = useLoaded((client, call) =>
    client.call(browseAppBackup, { name, backup, ...place }, { ...call, ...WAITS_FOR_DOCKER }),
  );
  const route = downloadAppFile.http.path.replace("{name}", name).replace("{backup}", backup);
  const shown = (path: string): string =>
    place.path === undefined ? path : path.slice(path.lastIndexOf("/") + 1);
  return (
    <LoadedContent loaded={loaded}>
      {({ items, nextOffset }) => (
        <>
          <ListTable
            label="Files"
            rows={items}
            keyOf={({ path }) => path}
            empty="This folder is empty."
            columns={[
              {
                label: "Name",
                cell: ({ kind, path }) =>
                  kind === "folder" ? (
                    <Button
                      text={`${shown(path)}/`}
                      look="inline"
                      onClick={() => onOpen({ path, offset: 0 })}
                    />
                  ) : (
                    shown(path)
                  ),
              },
              { label: "Size", cell: ({ bytes }) => bytes !== null && formatBytes(bytes) },
              {
                label: "Modified",
                cell: ({ modifiedAt }) => modifiedAt !== null && formatMoment(modifiedAt),
              },
            ]}
            actions={({ kind, path }) => (
              <>
                {(kind === "file" || kind === "folder") && (
                  <DownloadButton
                    path={`${route}?${new URLSearchParams({ path }).toString()}`}
                    text="Download"
                    of={shown(path)}
                  />
                )}
                <Button text="Restore" of={shown(path)} onClick={() => onRestore(path)} />
              </>
            )}
          />
          {nextOffset !== null && (
            <Button
              text={`Next ${BACKUP_PAGE_ENTRIES}`}
              onClick={() => onOpen({ ...place, offset: nextOffset })}
            />
          )}
        </>
      )}
    </LoadedContent>
  );
}
