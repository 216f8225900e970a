# --- A new host. ---
