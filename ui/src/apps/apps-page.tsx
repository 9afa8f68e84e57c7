import { type Tab, TabbedPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { AppsSection } from "./compose/apps-section.tsx";
import { DeploymentsSection } from "./deployments-section.tsx";
import { ImagesSection } from "./images-section.tsx";
import { PackagesSection } from "./packages-section.tsx";

/** Each is also the resource that its rights refer to. */
const sections = ["apps", "deployments", "packages", "images"] as const;
type Section = (typeof sections)[number];

const tabs: Readonly<Record<Section, Tab>> = {
  apps: { title: "All apps", content: AppsSection },
  deployments: { title: "Deployments", content: DeploymentsSection },
  packages: { title: "Packages", content: PackagesSection },
  images: { title: "Images", content: ImagesSection },
};

/** All apps, the deployments among them, and the packages and images that they are made from. */
export function AppsPage({ section }: { readonly section: Section }) {
  const may = useMay();
  const shown = sections.filter((resource) => may("list", resource));
  // The navigation links to the first tab, also for a role that includes only deployments.
  const active = section === "apps" && !shown.includes(section) ? "deployments" : section;
  return <TabbedPage title="Apps" section={active} shown={shown} tabs={tabs} pathOf={(name) => name} />;
}
