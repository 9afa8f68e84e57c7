import { BackLink } from "../../components/pages.tsx";
import { useMay } from "../../context.ts";
import { ResourceList } from "../../resources/sections.tsx";
import { HOME_PATH } from "../layout.ts";
import { useViews } from "../use-views.ts";
import { tabletResource, viewResource } from "./resources.tsx";

export function ViewsPage() {
  const { reload, views } = useViews();
  const may = useMay();
  return (
    <>
      <BackLink href={HOME_PATH} text="Home" />
      <h1>Views</h1>
      <ResourceList
        resource={viewResource}
        title="All views"
        label="Views"
        manual="guides/views"
        lead="A view shows the tiles and charts that you choose, in your order."
        loaded={{ value: views, error: null, reload: () => void reload() }}
      />
      {views !== null && may("list", "tablets") && (
        <ResourceList
          resource={tabletResource(views)}
          title="Wall tablets"
          manual="guides/views#pair-a-wall-tablet"
          lead="A tablet shows one view, can do nothing else, and stays logged in until you remove it."
          empty={views.length === 0 ? "Add a view first." : undefined}
        />
      )}
    </>
  );
}
