// The resource page: a list for a kind with a key, and a panel for a setting that the mesh has once.
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { ManualPlace } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { LoadedTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { Facts, Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { type Loaded, useChanges } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { keyOf, type Resource, readLatest, titleOf } from "./resource.ts";
import { schemaColumns, schemaFacts } from "./schema-form.tsx";
import { useControls } from "./use-controls.tsx";

const POLL_EVERY_REFRESHES = 3;

interface Properties<Row extends object, Draft extends object> {
  readonly resource: Resource<Row, Draft>;
  readonly title: string;
  readonly lead?: ComponentChildren;
  readonly manual?: ManualPlace;
  /** Shown while there is none. */
  readonly empty?: ComponentChildren;
  /** The prefix of the events after which it is read again at once. */
  readonly events?: string;
  /** Called after a change, for other parts of the page. */
  readonly onChange?: () => void;
}

interface ListProperties<Row extends object, Draft extends object> extends Properties<Row, Draft> {
  /** The table's name for screen readers; by default, the title. */
  readonly label?: string;
  /** The input of `list`, such as a cluster. It is also part of each key. */
  readonly scope?: Readonly<Record<string, string>>;
  /** For a page that has the rows already. */
  readonly loaded?: Pick<Loaded<readonly Row[]>, "error" | "reload" | "value">;
  /** More buttons beside the title. */
  readonly actions?: ComponentChildren;
  /** More buttons in a row. */
  readonly rowActions?: (row: Row, reload: () => void) => ComponentChildren;
  /** More buttons for a row whose change waits for a node. */
  readonly pendingActions?: (row: Row) => ComponentChildren;
  /** Shown above the table. */
  readonly children?: ComponentChildren;
}

function useEvents(prefix: string | undefined): string {
  return useChanges(({ type }) => prefix !== undefined && type.startsWith(prefix), POLL_EVERY_REFRESHES);
}

/** All resources of a kind, with everything that the user may do to them. */
export function ResourceList<Row extends object, Draft extends object>(given: ListProperties<Row, Draft>) {
  const { resource, rowActions, scope = {}, title } = given;
  const list = given.loaded === undefined ? (resource.list as ProcedureDefinition) : undefined;
  const own = usePolled(
    async (client, call) =>
      list === undefined ? [] : ((await client.call(list, scope, call)) as { items: Row[] }).items,
    useEvents(given.events),
    [JSON.stringify(scope)],
  );
  const loaded = given.loaded ?? own;
  const onChange = () => {
    loaded.reload();
    given.onChange?.();
  };
  const rows = loaded.value ?? [];
  const controls = useControls(resource, { rows, scope, onChange });
  const rowKey = (row: Row) =>
    JSON.stringify([keyOf(resource.get ?? resource.remove, row), titleOf(resource, row)]);
  return (
    <Section
      title={title}
      lead={given.lead}
      manual={given.manual}
      actions={
        <div class="resource-buttons">
          {given.actions}
          {controls.general}
        </div>
      }
    >
      {given.children}
      <LoadedTable
        label={given.label ?? title}
        loaded={loaded}
        keyOf={rowKey}
        empty={<p>{given.empty ?? `No ${resource.noun}s yet.`}</p>}
        columns={resource.columns ?? schemaColumns(resource)}
        actions={(row) => (
          <div class="row-buttons">
            {rowActions?.(row, onChange)}
            {controls.of(row)}
          </div>
        )}
      />
      {rows.map((row) => {
        const { pending } = row as { pending?: { since?: string; nodeName?: string } };
        const { nodeName = "its node" } = { ...row, ...pending };
        return (
          pending?.since !== undefined && (
            <p key={rowKey(row)} class="warning" role="status">
              A change of {titleOf(resource, row)} is pending until {nodeName} is back. It was requested{" "}
              <Ago timestamp={pending.since} />. {given.pendingActions?.(row)}
            </p>
          )
        );
      })}
      {controls.rest}
    </Section>
  );
}

interface SettingProperties<Row extends object, Draft extends object, Output> extends Properties<Row, Draft> {
  /** Shows the setting; by default, each field with its label. `output` is the whole response of `get`. */
  readonly children?: (row: Row, output: Output, reload: () => void) => ComponentChildren;
  /** Panels that follow it. */
  readonly after?: (output: Output) => ComponentChildren;
  /** False for a setting that `get` returns although it is not set. */
  readonly isSet?: (row: Row) => boolean;
}

/** A setting that the mesh has once. */
export function SettingSection<Row extends object, Draft extends object, Output = Row>(
  given: SettingProperties<Row, Draft, Output>,
) {
  const { children, empty = "Not set.", isSet, resource } = given;
  const loaded = usePolled((client, call) => readLatest(client, resource, {}, call), useEvents(given.events));
  const onChange = () => {
    loaded.reload();
    given.onChange?.();
  };
  const controls = useControls(resource, { onChange });
  const read = loaded.value?.row;
  const row = read !== undefined && isSet?.(read) !== false ? read : undefined;
  const buttons = row === undefined ? controls.general : controls.of(row);
  const section = (
    <Section
      title={given.title}
      lead={given.lead}
      manual={given.manual}
      actions={loaded.value !== null && <div class="resource-buttons">{buttons}</div>}
    >
      <LoadedContent loaded={loaded}>
        {({ output }) =>
          row === undefined ? (
            <p class="muted">{empty}</p>
          ) : (
            (children?.(row, output as Output, onChange) ?? <Facts facts={schemaFacts(resource, row)} />)
          )
        }
      </LoadedContent>
      {controls.rest}
    </Section>
  );
  return (
    <>
      {section}
      {row !== undefined && given.after?.(loaded.value?.output as Output)}
    </>
  );
}
