package vet

// libraryBans returns the banned symbols of common libraries whose other parts may be used in a World.
func libraryBans() (bans []ban) {
	add := func(prefix, instead string, why reason, names ...string) {
		for _, name := range names {
			bans = append(bans, ban{prefix + name, instead, why})
		}
	}
	const uuid, rate = "github.com/google/uuid.", "(*golang.org/x/time/rate."
	add(uuid, "uuid.NewRandomFromReader, with a reader on env.Rand", reasonRandomness,
		"New", "NewString", "NewRandom", "NewUUID", "NewV6", "NewV7", "NewDCESecurity", "NewDCEPerson", "NewDCEGroup")
	add(uuid, "uuid.NewRandomFromReader", reasonClock, "NewV7FromReader")
	add(rate, "the method that takes a time, with env.Wall", reasonClock, "Limiter).Allow", "Limiter).Reserve",
		"Limiter).Tokens", "Limiter).SetLimit", "Limiter).SetBurst", "Reservation).Delay", "Reservation).Cancel")
	add(rate, "ReserveN with env.Wall, and env.Sleep", reasonTimers, "Limiter).Wait", "Limiter).WaitN")
	add(rate, "arithmetic on env.Now", reasonClock, "Sometimes).Do")
	add("github.com/sethvargo/go-limiter/memorystore.", "a store of your own on env.Now", reasonClock, "New")
	for _, version := range []string{"", "/v3", "/v4", "/v5"} {
		backoff := "github.com/cenkalti/backoff" + version + "."
		add(backoff, "a loop around env.Sleep", reasonTimers,
			"Retry", "RetryNotify", "RetryWithData", "RetryNotifyWithData", "NewTicker")
		add(backoff, "env.Rand for the jitter", reasonRandomness, "NewExponentialBackOff")
	}
	return bans
}
