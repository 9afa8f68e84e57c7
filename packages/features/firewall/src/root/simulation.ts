import type { Simulation } from "@pi-controller/hosts";

/** Keeps the one table in a file, and filters nothing. Paths in its arguments may be relative to the machine's root. */
const NFT = `#!/bin/sh
table=$HOME/run/nftables
mkdir -p "$HOME/run"
for file; do :; done
if [ -e "$HOME$file" ]; then file=$HOME$file; fi
case $1 in
  --check) exec test -e "$file" ;;
  --file) if grep -q chain "$file"; then exec cp "$file" "$table"; else exec rm -f "$table"; fi ;;
  list) exec cat "$table" ;;
esac
`;

export const simulation: Simulation = {
  scripts: { "/usr/bin/nft": NFT },
  programs: { nft: (args, machine) => machine.run("/usr/bin/nft", args) },
};
