// Time from switching an emulated Pi on with a new card until it serves its page: `npm run bench -- first-start`, as root.
// The target is 90 s on two idle cores.
import { startFromNewCard } from "../support/emulated-pi/new-card.ts";
import { withCleanup } from "../support/peer-process.ts";

await withCleanup(async (cleanup) => {
  const pi = await startFromNewCard(cleanup);
  const startedMs = performance.now();
  const elapsedSeconds = () => Math.round((performance.now() - startedMs) / 1_000);
  await pi.servesPage();
  const pageSeconds = elapsedSeconds();
  await pi.joinsMesh();
  console.log(`first-start page_s=${pageSeconds} member_s=${elapsedSeconds()}`);
});
