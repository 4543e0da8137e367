// Submits the browser's time zone with the form.
document.forms[0].elements.timezone.value = Intl.DateTimeFormat().resolvedOptions().timeZone ?? "";
