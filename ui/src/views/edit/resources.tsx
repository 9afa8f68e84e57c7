import * as contract from "@pi-controller/views/contract";
import { List } from "../../components/panel.tsx";
import { UserName } from "../../components/user-name.tsx";
import { useIdentity } from "../../context.ts";
import { derivedName } from "../../forms/derived-name.ts";
import { Field, SelectField } from "../../forms/fields.tsx";
import { type Resource, resourceOf } from "../../resources/resource.ts";
import { ownUrl } from "../../route/location.ts";
import { useNodes } from "../../session/session-context.ts";
import { editorPath, titleOf, viewPath } from "../layout.ts";

export const viewResource: Resource<contract.View> = {
  noun: "view",
  contract,
  get: contract.getView,
  save: contract.setView,
  remove: contract.deleteView,
  editorPath: (view) => editorPath(view?.name),
  titleOf,
  columns: [
    { label: "View", cell: (view) => <a href={viewPath(view.name)}>{titleOf(view)}</a> },
    {
      label: "Opens first for",
      cell: ({ users = [] }) =>
        users.length === 0 ? (
          "nobody"
        ) : (
          <List look="plain" items={users.map((name) => <UserName key={name} name={name} />)} />
        ),
    },
    { label: "Items", cell: ({ items, warnings = [] }) => [items.length, ...warnings].join("; ") },
  ],
  useRemoval: () => ({ fields: <p>Its devices stay as they are.</p> }),
};

export function tabletResource(views: readonly contract.View[]) {
  return resourceOf({
    noun: "tablet",
    // Without `undo`, since only its code pairs a tablet again.
    contract: { history: contract.getTabletHistory },
    list: contract.listTablets,
    ...(views.length > 0 && { create: contract.pairTablet }),
    remove: contract.deleteTablet,
    words: { add: "Pair tablet…", remove: "Remove" },
    draftOf: (_tablet?: contract.Tablet) => ({ code: "", name: "", view: views[0]?.name ?? "", node: "" }),
    columns: [
      { label: "Tablet", cell: ({ name }) => name },
      { label: "View", cell: ({ view }) => views.find(({ name }) => name === view)?.displayName ?? view },
      { label: "Status", cell: ({ pairedBy, problem }) => problem ?? `Paired by ${pairedBy}` },
    ],
    useForm({ draft, field, rows }) {
      const nodes = useNodes().filter(({ kind }) => kind === "peer");
      const own = useIdentity().status.value?.node;
      const node = draft.node || (own ?? "");
      const taken = rows.map(({ name }) => name);
      const name = derivedName("tablet", { displayName: draft.name.trim() || draft.view }, taken);
      return {
        title: "Pair a wall tablet",
        action: "Pair",
        busyText: "Pairing…",
        input: { ...draft, name, node },
        fields: (
          <>
            <Field
              {...field("code")}
              label="Code"
              code
              hint={`Open ${ownUrl}/tablet on the tablet to get it.`}
            />
            {nodes.length > 1 && (
              <SelectField
                {...field("node")}
                value={node}
                label="Node"
                hint="The tablet names it above the code."
                choices={nodes.map(({ id, name }) => [id, name] as const)}
              />
            )}
            <SelectField
              {...field("view")}
              label="View"
              choices={views.map((view) => [view.name, titleOf(view)] as const)}
            />
            <Field {...field("name")} label="Name (optional)" placeholder={name} />
          </>
        ),
      };
    },
    useRemoval: () => ({ fields: <p>It is logged out at once, and shows a new code.</p> }),
  });
}
