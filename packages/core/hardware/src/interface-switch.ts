/** For errors about a missing bus: how to turn it on without editing config.txt, as part of a sentence. */
export function interfaceSwitch(name: "i2c" | "spi" | "pwm"): string {
  return `use Interfaces on the node's page or \`pictl nodes set-interface NODE ${name} yes\``;
}
