import { type Tab, TabbedPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { DeploymentsSection } from "./deployments-section.tsx";
import { ImagesSection } from "./images-section.tsx";
import { PackagesSection } from "./packages-section.tsx";

/** Each is also the resource that its rights refer to. */
const sections = ["deployments", "packages", "images"] as const;
type Section = (typeof sections)[number];

const tabs: Readonly<Record<Section, Tab>> = {
  deployments: { title: "Deployments", content: DeploymentsSection },
  packages: { title: "Packages", content: PackagesSection },
  images: { title: "Images", content: ImagesSection },
};

const pathOf = (section: Section) => (section === "deployments" ? "apps" : section);

/** Deployments, and the packages and images that they are made from. */
export function AppsPage({ section }: { readonly section: Section }) {
  const may = useMay();
  const shown = sections.filter((resource) => may("list", resource));
  return <TabbedPage title="Apps" section={section} shown={shown} tabs={tabs} pathOf={pathOf} />;
}
