import { TabbedPage } from "../components/pages.tsx";
import { useMay } from "../context.ts";
import { ForwardingSection } from "./forwarding-section.tsx";
import { LinesSection } from "./lines-section.tsx";

const tabs = {
  lines: { title: "Entries", content: LinesSection },
  forwarding: { title: "Forwarding", content: ForwardingSection },
};

export function LogsPage({ section }: { readonly section: keyof typeof tabs }) {
  return (
    <TabbedPage
      title="Logs"
      section={section}
      shown={useMay()("get", "log-forwarding") ? ["lines", "forwarding"] : ["lines"]}
      tabs={tabs}
      pathOf={(name) => (name === "lines" ? "logs" : `logs/${name}`)}
    />
  );
}
