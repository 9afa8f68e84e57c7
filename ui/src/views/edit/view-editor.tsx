import "./edit.css";
import { fieldError } from "@pi-controller/schema";
import { setView, type View } from "@pi-controller/views/contract";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { useMay, usePrincipal } from "../../context.ts";
import type { ListedDevice } from "../../devices/live/device-store.ts";
import { WithDevices } from "../../devices/live/with-devices.tsx";
import { useFavourites } from "../../devices/tiles/favourites.ts";
import { derivedName } from "../../forms/derived-name.ts";
import { Field } from "../../forms/fields.tsx";
import { Form } from "../../forms/form.tsx";
import { WithVersion } from "../../resources/dialogs.tsx";
import { MISSING, type Version } from "../../resources/resource.ts";
import { useRevision } from "../../resources/use-revision.tsx";
import { redirect } from "../../route/location.ts";
import { HOME_PATH, titleOf, viewPath } from "../layout.ts";
import { useViews } from "../use-views.ts";
import { AddTilesDialog } from "./add-tiles-dialog.tsx";
import { itemOf, type Row, rowOf } from "./draft.ts";
import { ItemDialog } from "./item-dialog.tsx";
import { ItemGrid } from "./item-grid.tsx";
import { viewResource } from "./resources.tsx";
import { useDraft } from "./use-draft.ts";
import { HiddenDevices, UserChoice } from "./view-users.tsx";

/** Takes a view's place on Home while it is edited. @param name null for a new view */
export function ViewEditor({ name }: { readonly name: string | null }) {
  const { reload } = useViews();
  // Reloading after a cancel too shows the version of whoever has saved meanwhile.
  const leave = async (shown = name): Promise<void> => {
    await reload();
    redirect(shown === null ? HOME_PATH : viewPath(shown));
  };
  const editor = (opened: Version<View>) => (
    <WithDevices withNodes>{(devices) => <Editor {...{ devices, leave, opened }} />}</WithDevices>
  );
  if (name === null) return editor(MISSING);
  return (
    <WithVersion resource={viewResource} scope={{ name }} onClose={() => void leave()}>
      {editor}
    </WithVersion>
  );
}

interface Properties {
  /** It has no row for a new view, which starts with the user's favourites. */
  readonly opened: Version<View>;
  readonly devices: readonly ListedDevice[];
  /** Ends editing, and shows the view of that name. */
  readonly leave: (name?: string) => Promise<void>;
}

function Editor({ devices, leave, opened: version }: Properties) {
  const view = version.row;
  const may = useMay();
  const { userName } = usePrincipal();
  const taken = (useViews().views ?? []).map(({ name }) => name);
  const [favourites] = useFavourites();
  const byName = new Map(devices.map((device) => [device.name, device]));
  const tileOf = (device: string): Row =>
    rowOf({ device, readOnly: !may("update", "device-controls", device) });
  const { change, draft, forget, isResumed } = useDraft(`${userName}/${view?.name ?? ""}`, () => ({
    displayName: view === undefined ? "" : titleOf(view),
    users: view === undefined ? [userName] : (view.users ?? []),
    rows: view?.items.map(rowOf) ?? favourites.filter((name) => byName.has(name)).map(tileOf),
    version,
  }));
  const { displayName, rows, users } = draft;
  const setRows = (next: readonly Row[]) => change({ rows: next });
  const { notice, send } = useRevision(viewResource, {
    opened: draft.version,
    advice: "Cancel to keep their version, or save again to replace it with yours.",
  });
  const finish = (name?: string): Promise<void> => {
    forget();
    return leave(name);
  };
  const [opened, setOpened] = useState<Row | "tiles" | null>(null);
  const section = useRef<HTMLElement>(null);
  // On a phone, the problems above it may fill the screen.
  useEffect(() => section.current?.scrollIntoView(), []);
  const close = () => setOpened(null);
  const save = async (): Promise<void> => {
    if (displayName.trim() === "") throw fieldError("Invalid view", "displayName", "must not be empty");
    const name = view?.name ?? derivedName("view", { displayName }, taken);
    const spec = {
      name,
      ...(displayName !== name && { displayName }),
      ...(users.length > 0 && { users: [...users] }),
      items: rows.map(itemOf),
    };
    await send(setView, spec);
    await finish(name);
  };
  return (
    <section
      ref={section}
      class="view view-editor"
      aria-label={view === undefined ? "New view" : `Edit ${titleOf(view)}`}
    >
      <Form
        action="Save view"
        busyText="Saving…"
        secondary={<Button text="Cancel" onClick={() => void finish()} />}
        onSubmit={save}
      >
        {notice}
        {isResumed && <p class="notice">These changes are not saved yet. Cancel discards them.</p>}
        <div class="view-settings">
          <Field
            label="Name"
            name="displayName"
            autoFocus={view === undefined}
            value={displayName}
            onInput={(typed) => change({ displayName: typed })}
          />
          <UserChoice
            known={[userName, ...(view?.users ?? [])]}
            users={users}
            onChange={(chosen) => change({ users: chosen })}
          />
        </div>
        <div class="button-group" role="group" aria-label="Add">
          <Button text="Tiles" icon="plus" onClick={() => setOpened("tiles")} />
          <Button text="Chart" icon="plus" onClick={() => setOpened(rowOf({ chart: [] }))} />
          <Button text="Heading" icon="plus" onClick={() => setOpened(rowOf({ heading: "" }))} />
        </div>
        <p class="hint">
          {rows.length === 0
            ? "This view is empty."
            : "Drag an item by its handle, or tap it for its options."}
        </p>
        <ItemGrid devices={byName} rows={rows} onChange={setRows} onOpen={setOpened} />
        <HiddenDevices devices={devices} rows={rows} users={users} />
      </Form>
      {opened === "tiles" && (
        <AddTilesDialog
          devices={devices}
          shown={rows.flatMap(({ device }) => device ?? [])}
          onDone={(names) => setRows([...rows, ...names.map(tileOf)])}
          onClose={close}
        />
      )}
      {opened !== null && opened !== "tiles" && (
        <ItemDialog devices={byName} row={opened} rows={rows} onDone={setRows} onClose={close} />
      )}
    </section>
  );
}
