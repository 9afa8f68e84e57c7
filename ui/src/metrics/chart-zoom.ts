/** A shorter drag is a tap. */
const MIN_DRAG_PIXELS = 12;

/**
 * Lets a mouse or a finger select a part of an element's width. uPlot's own selection knows only the mouse.
 *
 * @param onSelect gets the ends as shares of the width, from 0 to 1
 * @returns the function that removes the listeners
 */
export function selectByDragging(
  element: HTMLElement,
  onSelect: (from: number, to: number) => void,
): () => void {
  const selection = document.createElement("div");
  selection.className = "chart-selection";
  element.classList.add("chart-zoomable");
  const listeners = new AbortController();
  const on = (
    type: "pointerdown" | "pointermove" | "pointerup" | "pointercancel",
    listener: (event: PointerEvent) => void,
  ) => element.addEventListener(type, listener, { signal: listeners.signal });
  let startX: number | undefined;
  const selected = (event: PointerEvent) => {
    if (startX === undefined || Math.abs(event.clientX - startX) < MIN_DRAG_PIXELS) return undefined;
    const { left, width } = element.getBoundingClientRect();
    const share = (x: number) => Math.min(Math.max((x - left) / width, 0), 1);
    return [share(Math.min(startX, event.clientX)), share(Math.max(startX, event.clientX))] as const;
  };
  const end = () => {
    startX = undefined;
    selection.remove();
  };
  on("pointerdown", (event) => {
    if (!event.isPrimary || event.button !== 0) return;
    startX = event.clientX;
    element.setPointerCapture(event.pointerId);
  });
  on("pointermove", (event) => {
    const [from = 0, to = 0] = selected(event) ?? [];
    if (startX === undefined) return;
    Object.assign(selection.style, { left: `${from * 100}%`, width: `${(to - from) * 100}%` });
    if (!selection.isConnected) element.append(selection);
  });
  on("pointerup", (event) => {
    const ends = selected(event);
    end();
    if (ends !== undefined) onSelect(...ends);
  });
  on("pointercancel", end);
  return () => {
    end();
    listeners.abort();
  };
}
