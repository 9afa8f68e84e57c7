// `node main.ts SOCKET`: runs the installed Zigbee2MQTT, with a radio that reaches the devices behind that Unix socket.
import { connect } from "node:net";
import { Adapter, requireInstalled } from "./herdsman.ts";
import { Radio } from "./radio.ts";

const [socketPath = ""] = process.argv.slice(2);
Adapter.create = async () => new Radio(connect(socketPath));
await (requireInstalled("zigbee2mqtt") as { start(): Promise<void> }).start();
