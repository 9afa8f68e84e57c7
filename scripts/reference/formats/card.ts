// The card's pi-controller.yaml. Its reader is code rather than a schema, so a test checks that it knows the same keys.
import { interfaceNames } from "../../../packages/features/machine/src/contract/interface-types.ts";
import { boolean, type FileFormat, listOf, object, optional, required, text } from "./model.ts";

const wifi = object("Wi-Fi", [
  required("name", text, "The network's name"),
  optional("password", text, "Its password, best in single quotes; leave it out for an open network"),
  required("country", text, "An ISO 3166 code, such as `DE`, or `GB` for the UK"),
  optional("hidden", boolean, "The network does not announce its name", false),
]);

export const cardFormat: FileFormat = {
  title: "pi-controller.yaml",
  root: object("Fields of the card's file", [
    optional("name", text, "The Pi's host name, such as `pi-kitchen`"),
    optional("setup-code", text, "The code with which you claim or approve the Pi"),
    optional("join-token", text, "A join token, with which the Pi joins your mesh by itself"),
    optional("labels", listOf(text), "Labels such as `room=lab`, which the node gets when it joins"),
    optional("wifi", wifi, "The Wi-Fi network to connect to"),
    optional("time-server", listOf(text), "The names or addresses of time servers"),
    optional("ssh-key", listOf(text), "Public SSH keys for the system's first user"),
    optional(
      "read-only-root",
      boolean,
      "Make the system partition read-only, so that power cuts cannot damage it",
    ),
    optional(
      "second-system",
      boolean,
      "Make partitions for a second system, which upgrades of Debian and the kernel need",
    ),
    optional("allow-apps", boolean, "Let the mesh's admins deploy Compose apps here, and install Docker"),
    ...interfaceNames.map((name) =>
      optional(name, boolean, `Turn the header's \`${name}\` interface on or off`),
    ),
  ]),
};
