import { lazyPage } from "../components/pages.tsx";
import type { UiFeature } from "../features/define-feature.ts";

const MqttPage = lazyPage(async () => (await import("./mqtt-page.tsx")).MqttPage);

export const feature: UiFeature = {
  page: {
    title: "MQTT",
    manual: "guides/home-assistant",
    area: "home",
    order: 40,
    needs: { verb: "get", resource: "mqtt" },
    routes: [{ path: "home-assistant", render: () => <MqttPage /> }],
  },
};
