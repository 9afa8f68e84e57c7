import { deleteView, type View } from "@pi-controller/views/contract";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { NoDataYet } from "../../components/loaded-content.tsx";
import { BackLink } from "../../components/pages.tsx";
import { Section } from "../../components/panel.tsx";
import { useUserNames } from "../../components/user-name.tsx";
import { useClient, useMay } from "../../context.ts";
import { FormDialog } from "../../forms/form.tsx";
import { navigate } from "../../route/location.ts";
import { editorPath, HOME_PATH, titleOf, viewPath } from "../layout.ts";
import { useViews } from "../use-views.ts";
import { TabletsSection } from "./tablets-section.tsx";

export function ViewsPage() {
  const { reload, views } = useViews();
  const may = useMay();
  return (
    <>
      <BackLink href={HOME_PATH} text="Home" />
      <h1>Views</h1>
      {views === null ? <NoDataYet /> : <ViewsSection views={views} reload={reload} />}
      {views !== null && may("list", "tablets") && <TabletsSection views={views} />}
    </>
  );
}

function ViewsSection({
  reload,
  views,
}: {
  readonly views: readonly View[];
  readonly reload: () => Promise<void>;
}) {
  const client = useClient();
  const may = useMay();
  const people = useUserNames(true);
  const nameOf = (user: string) => people.find(({ name }) => name === user)?.displayName ?? user;
  const [deleting, setDeleting] = useState<View | null>(null);
  return (
    <Section
      title="All views"
      manual="guides/views"
      lead="A view shows the tiles and charts that you choose, in your order."
      actions={
        may("update", "views") && (
          <Button text="Add view…" look="primary" onClick={() => navigate(editorPath())} />
        )
      }
    >
      <ListTable
        label="Views"
        rows={views}
        keyOf={({ name }) => name}
        empty="No views yet."
        columns={[
          { label: "View", cell: (view) => <a href={viewPath(view.name)}>{titleOf(view)}</a> },
          { label: "Opens first for", cell: ({ users = [] }) => users.map(nameOf).join(", ") || "nobody" },
          { label: "Items", cell: ({ items, warnings = [] }) => [items.length, ...warnings].join("; ") },
        ]}
        actions={(view) => (
          <>
            {may("update", "views", view.name) && may("get", "views", view.name) && (
              <Button text="Edit" of={titleOf(view)} onClick={() => navigate(editorPath(view.name))} />
            )}
            {may("delete", "views", view.name) && (
              <Button text="Delete" of={titleOf(view)} look="danger" onClick={() => setDeleting(view)} />
            )}
          </>
        )}
      />
      {deleting !== null && (
        <FormDialog
          title={`Delete ${titleOf(deleting)}?`}
          action="Delete view"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deleteView, { name: deleting.name })}
          onDone={() => void reload()}
          onClose={() => setDeleting(null)}
        >
          <p>Its devices stay as they are.</p>
        </FormDialog>
      )}
    </Section>
  );
}
