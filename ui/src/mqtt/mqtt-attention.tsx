import { getMqtt } from "@pi-controller/mqtt/contract";
import { AttentionItem } from "../overview/attention-item.tsx";
import { useChanges, useLoaded } from "../session/session-context.ts";

/** Reports nodes that are up, but cannot reach the broker. */
export function MqttAttention() {
  const changes = useChanges(() => false, 12);
  const { value } = useLoaded((client, call) => client.call(getMqtt, {}, call), [changes]);
  const [first, ...others] = value?.nodes.filter(({ state }) => state === "failed") ?? [];
  if (first === undefined) return null;
  const subject = others.length === 0 ? `${first.name} is` : `${others.length + 1} nodes are`;
  return (
    <AttentionItem
      severity="warning"
      title={`${subject} not connected to the MQTT broker`}
      link={{ href: "home-assistant", text: "Check connection" }}
    >
      {first.problem}
    </AttentionItem>
  );
}
