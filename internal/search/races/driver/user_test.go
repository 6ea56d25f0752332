package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnErrorPageIsReducedToItsText(t *testing.T) {
	page := "403 <!DOCTYPE html><STYLE>p > a {\n}</STYLE><script>f()</script><!-- a > b --><p>1 < 2 &amp; <b>more</b>"
	require.Equal(t, "403 1 < 2 & more", visibleText(page))
}
