import { useLayoutEffect, useRef } from "preact/hooks";
import { browserClock } from "../../time/page-clock.ts";
import { MoveGuard, type Position } from "./move-guard.ts";

const guard = new MoveGuard(browserClock);
/** Safari and Firefox do not report layout shifts, so the tiles are measured after each change of the page. */
let observer: MutationObserver | undefined;
let frame: number | undefined;

/** Puts a tile under the page's `MoveGuard`. @returns the ref for its element */
export function useMoveGuard() {
  const ref = useRef<HTMLLIElement>(null);
  useLayoutEffect(() => {
    const element = ref.current;
    if (element === null) return;
    if (guard.isEmpty) {
      observer ??= new MutationObserver(checkBeforeDrawing);
      observer.observe(document.body, {
        subtree: true,
        childList: true,
        characterData: true,
        attributes: true,
      });
    }
    const remove = guard.add({
      position: () => positionOf(element),
      setIgnoresTaps: (ignores) => void element.toggleAttribute("data-moved", ignores),
    });
    checkBeforeDrawing();
    return () => {
      remove();
      if (guard.isEmpty) observer?.disconnect();
    };
  }, []);
  return ref;
}

function checkBeforeDrawing(): void {
  frame ??= requestAnimationFrame(() => {
    frame = undefined;
    guard.check();
  });
}

function positionOf({ offsetLeft, offsetParent, offsetTop }: HTMLElement): Position {
  const { x, y } = offsetParent instanceof HTMLElement ? positionOf(offsetParent) : { x: 0, y: 0 };
  return { x: x + offsetLeft, y: y + offsetTop };
}
