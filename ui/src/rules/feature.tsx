import { lazyPage } from "../components/pages.tsx";
import { maySeeDevices } from "../devices/rights.ts";
import type { UiFeature } from "../features/define-feature.ts";
import { AlarmAttention } from "./alarms.tsx";

const RulesPage = lazyPage(async () => (await import("./rules-page.tsx")).RulesPage);
const RuleAttention = lazyPage(async () => (await import("./rule-attention.tsx")).RuleAttention, null);

export const feature: UiFeature = {
  page: {
    title: "Rules",
    manual: "guides/rules",
    group: "automation",
    order: 10,
    needs: { verb: "list", resource: "rules" },
    routes: [{ path: "rules", render: () => <RulesPage /> }],
  },
  attention: [
    { order: 5, when: maySeeDevices, component: AlarmAttention },
    { order: 30, when: ({ may }) => may("list", "rules"), component: RuleAttention },
  ],
};
