import { type Tab, TabbedPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { FlagsSection } from "../flags/flags-section.tsx";
import { LocksSection } from "../locks/locks-section.tsx";
import { JobsSection } from "./jobs-section.tsx";

/** Each is also the path of its tab, and the resource that its rights refer to. */
const sections = ["jobs", "locks", "flags"] as const;
type Section = (typeof sections)[number];

const tabs: Readonly<Record<Section, Tab>> = {
  jobs: { title: "Jobs", content: JobsSection },
  locks: { title: "Locks", content: LocksSection },
  flags: { title: "Flags", content: FlagsSection },
};

/** Jobs, and the locks and flags that programs share. */
export function JobsPage({ section }: { readonly section: Section }) {
  const may = useMay();
  const shown = sections.filter((resource) => may("list", resource));
  return <TabbedPage title="Jobs" section={section} shown={shown} tabs={tabs} pathOf={(name) => name} />;
}
