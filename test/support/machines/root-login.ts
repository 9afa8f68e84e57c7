import type { Machine } from "./machine.ts";

/** Gives `client` an SSH key with which it can log in to the machines as root. */
export async function allowRootLogin(client: Machine, machines: readonly Machine[]): Promise<void> {
  await client.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/root/.ssh/id_ed25519"]);
  const key = await client.run(["cat", "/root/.ssh/id_ed25519.pub"]);
  for (const machine of machines) {
    await machine.run(["sh", "-c", "mkdir -p ~/.ssh && cat > ~/.ssh/authorized_keys"], `${key}\n`);
  }
}
