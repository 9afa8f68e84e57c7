import "./edit.css";
import { listRoles, listUsers } from "@pi-controller/access/contract";
import { fieldError } from "@pi-controller/schema";
import { setView, type View } from "@pi-controller/views/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { useUserNames } from "../../components/user-name.tsx";
import { useClient, useMay, usePrincipal } from "../../context.ts";
import type { ListedDevice } from "../../devices/live/device-store.ts";
import { byRoom } from "../../devices/rooms.ts";
import { useFavourites } from "../../devices/tiles/favourites.ts";
import { derivedName } from "../../forms/derived-name.ts";
import { Checkbox, Field, toggledIn } from "../../forms/fields.tsx";
import { FormDialog } from "../../forms/form.tsx";
import { useRevisedSave } from "../../forms/revision.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { titleOf } from "../layout.ts";
import { hiddenDevices, itemOf, type Row, rowOf } from "./draft.ts";
import { ItemList } from "./item-list.tsx";

interface Properties {
  /** Undefined for a new view, which starts with the user's favourites. */
  readonly view: View | undefined;
  readonly revision: string | null;
  readonly devices: readonly ListedDevice[];
  readonly taken: readonly string[];
  readonly onDone: (view: View) => void;
  readonly onClose: () => void;
}

export function ViewDialog({ devices, revision, taken, view, ...callbacks }: Properties) {
  const client = useClient();
  const { userName } = usePrincipal();
  const revised = useRevisedSave(revision);
  const [favourites] = useFavourites();
  const [displayName, setDisplayName] = useState(view === undefined ? "" : titleOf(view));
  const [users, setUsers] = useState<readonly string[]>(view === undefined ? [userName] : (view.users ?? []));
  const [rows, setRows] = useState<readonly Row[]>(() =>
    (view?.items ?? favourites.filter((name) => devices.some((each) => each.name === name))).map(rowOf),
  );
  const people = usePeople([userName, ...(view?.users ?? [])]);
  const save = async (): Promise<View> => {
    if (displayName.trim() === "") throw fieldError("Invalid view", "displayName", "must not be empty");
    const name = view?.name ?? derivedName("view", { displayName }, taken);
    const spec = {
      name,
      ...(displayName !== name && { displayName }),
      ...(users.length > 0 && { users: [...users] }),
      items: rows.map(itemOf),
    };
    return revised((options) => client.call(setView, spec, options));
  };
  return (
    <FormDialog
      {...callbacks}
      title={view === undefined ? "Add a view" : `Edit ${titleOf(view)}`}
      action="Save view"
      busyText="Saving…"
      onSubmit={save}
    >
      <Field label="Name" name="displayName" value={displayName} onInput={setDisplayName} />
      <TileChoice devices={devices} rows={rows} onChange={setRows} />
      <ItemList devices={devices} rows={rows} onChange={setRows} />
      <div class="actions actions-left">
        <Button text="Add chart" icon="plus" onClick={() => setRows([...rows, rowOf({ chart: [] })])} />
        <Button text="Add heading" icon="plus" onClick={() => setRows([...rows, rowOf({ heading: "" })])} />
      </div>
      <fieldset class="view-choices">
        <legend>Opens first for</legend>
        {[...people].map(([name, label]) => (
          <Checkbox key={name} value={users.includes(name)} onChange={() => setUsers(toggledIn(users, name))}>
            {label}
          </Checkbox>
        ))}
      </fieldset>
      <HiddenDevices devices={devices} rows={rows} users={users} />
    </FormDialog>
  );
}

interface HiddenProperties extends Pick<Properties, "devices"> {
  readonly rows: readonly Row[];
  readonly users: readonly string[];
}

/** A view grants no rights, so this names the devices that each chosen user will miss. */
function HiddenDevices({ devices, rows, users }: HiddenProperties) {
  const may = useMay();
  const { value } = useLoaded(async (client, call) => {
    if (!may("list", "users") || !may("list", "roles")) return [];
    const [people, roles] = await Promise.all([
      client.call(listUsers, {}, call),
      client.call(listRoles, {}, call),
    ]);
    return people.items.map((user) => ({
      user,
      rules: roles.items.filter(({ name }) => user.roles.includes(name)).flatMap((role) => role.rules),
    }));
  });
  return (
    <>
      {value?.map(({ rules, user }) => {
        const hidden = users.includes(user.name) ? hiddenDevices(rows, rules) : [];
        const names = devices
          .filter(({ name }) => hidden.includes(name))
          .map(({ displayName }) => displayName);
        return names.length === 0 ? null : (
          <p key={user.id} class="notice">
            {user.displayName ?? user.name} has no access to these devices and will not see them:{" "}
            {names.join(", ")}.
          </p>
        );
      })}
    </>
  );
}

/** Display names by user name. @param known offered even if the users cannot be listed */
function usePeople(known: readonly string[]): ReadonlyMap<string, string> {
  const mayList = useMay()("list", "users");
  const { value } = useLoaded(async (client, call) =>
    mayList ? (await client.call(listUsers, {}, call)).items : [],
  );
  const listed = [...useUserNames(!mayList), ...(value ?? [])].map(
    ({ displayName, name }) => [name, displayName ?? name] as const,
  );
  return new Map([...known.map((name) => [name, name] as const), ...listed]);
}

function TileChoice({ devices, onChange, rows }: Parameters<typeof ItemList>[0]) {
  const may = useMay();
  const [startsOpen] = useState(rows.length === 0);
  const choose = (device: string, isChosen: boolean): void => {
    const others = rows.filter((row) => row.device !== device);
    onChange(
      isChosen ? [...others, rowOf({ device, readOnly: !may("update", "device-controls", device) })] : others,
    );
  };
  return (
    <details class="view-picker" open={startsOpen}>
      <summary>Choose tiles</summary>
      {byRoom(devices).map((room) => (
        <fieldset key={room.name ?? ""} class="view-choices">
          <legend>{room.name ?? "No room"}</legend>
          {room.devices.map(({ displayName, name }) => (
            <Checkbox
              key={name}
              value={rows.some(({ device }) => device === name)}
              onChange={(is) => choose(name, is)}
            >
              {displayName}
            </Checkbox>
          ))}
        </fieldset>
      ))}
    </details>
  );
}
