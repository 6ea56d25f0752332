// Shows the values under the pointer in the legends of all charts.
(() => {
  let at = null; // the horizontal position of the pointer in a plot, from 0 to 1
  // show skips the plot of class "curve", whose horizontal axis is the rate and not the time.
  const show = () => {
    document.querySelectorAll(".plot:not(.curve)").forEach((plot) => {
      const times = plot.closest("main").querySelector("[data-times]").dataset.times.split("|");
      const i = at === null ? -1 : Math.min(times.length - 1, Math.max(0, Math.floor(at * times.length)));
      const chart = plot.closest(".chart");
      const cursor = plot.querySelector(".cursor");
      cursor.hidden = i < 0;
      cursor.style.left = (i + 0.5) / times.length * 100 + "%";
      chart.querySelector(".at").textContent = i < 0 ? "" : "at " + times[i];
      chart.querySelectorAll("[data-v]").forEach((value) => {
        // data-v has the value for each time, and data-rest keeps the text that is shown without a pointer.
        value.dataset.rest ??= value.textContent;
        const text = i < 0 ? value.dataset.rest : value.dataset.v.split("|")[i] || "–";
        if (value.textContent !== text) value.textContent = text; // a needless write would end a selection
      });
    });
  };
  document.addEventListener("pointermove", (event) => {
    const plot = event.target.closest && event.target.closest(".plot:not(.curve)");
    if (!plot && at === null) return;
    const box = plot && plot.getBoundingClientRect();
    at = plot ? (event.clientX - box.left) / box.width : null;
    show();
  });
  document.addEventListener("updated", show); // live.js sends this event when it has updated the page
  document.documentElement.dataset.ready = "yes";
})();
